// fail() calls its handlers under the mutex, and a handler's own mutex closes a cycle.
#include <mutex>
#include <thread>
#include <vector>

class Link {
public:
    void on_error(void (*handler)()) {
        std::lock_guard<std::mutex> hold(mutex_);
        handlers_.push_back(handler);
    }
    void fail() {
        std::unique_lock<std::mutex> hold(mutex_);
        auto handlers = std::move(handlers_);
        for (auto handler : handlers) handler();
    }

private:
    std::mutex mutex_;
    std::vector<void (*)()> handlers_;
};

static std::mutex upload;
static void restart() { std::lock_guard<std::mutex> hold(upload); }

int main() {
    Link link;
    link.on_error(restart);
    std::thread poller([&] { link.fail(); });
    upload.lock();
    link.on_error(restart);
    upload.unlock();
    poller.join();
}
