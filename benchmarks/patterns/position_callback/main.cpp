// The receive thread tests a std::function, logs, and calls it; the user unsubscribes by assigning nullptr.
// Right: a message is either delivered or skipped; an empty function is never called.
#include <atomic>
#include <cassert>
#include <functional>
#include <iostream>
#include <mutex>
#include <sstream>
#include <thread>

struct Position {
    double latitude, longitude;
};

static void log_debug(const char *what, int sequence) {
    std::ostringstream line;
    line << "[debug] " << what << " #" << sequence << '\n';
    std::cerr << line.str();
}

class Telemetry {
public:
    using Callback = std::function<void(Position)>;

    void subscribe(Callback callback) {
#ifdef FIXED
        std::lock_guard<std::mutex> lock(mutex_);
#endif
        on_position_ = std::move(callback);
    }

    void process(int sequence) {
        Position position{47.0 + sequence * 1e-5, 8.5};
#ifdef FIXED
        std::lock_guard<std::mutex> lock(mutex_);
#endif
        if (on_position_) {
            log_debug("delivering position", sequence);
            on_position_(position);
        }
    }

private:
    std::mutex mutex_;
    Callback on_position_;
};

int main() {
    Telemetry telemetry;
    std::atomic<int> received{0};
    telemetry.subscribe([&received](Position p) {
        assert(p.latitude >= 47.0);
        received++;
    });

    std::thread receiver([&] {
        for (int i = 0; i < 4; i++) {
            try {
                telemetry.process(i);
            } catch (const std::bad_function_call &) {
                assert(!"an empty callback was called");
            }
        }
    });
    std::thread user([&] { telemetry.subscribe(nullptr); });
    receiver.join();
    user.join();
    assert(received <= 4);
    return 0;
}
