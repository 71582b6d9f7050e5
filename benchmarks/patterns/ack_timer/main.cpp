// A timer callback captures `this`; the destructor cancels the timer, which does not stop a callback that was already dequeued.
// Right: no callback runs on a destroyed tracker, and each acknowledgement is sent once. An argument scales the work.
#include <atomic>
#include <cassert>
#include <condition_variable>
#include <cstdlib>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <thread>

class EventLoop {
public:
    EventLoop() : thread_([this] { run(); }) {}
    ~EventLoop() {
        {
            std::lock_guard<std::mutex> lock(mutex_);
            closing_ = true;
        }
        wake_.notify_one();
        thread_.join();
    }
    int schedule(std::function<void()> callback) {
        std::lock_guard<std::mutex> lock(mutex_);
        timers_.emplace(++last_id_, std::move(callback));
        wake_.notify_one();
        return last_id_;
    }
    void cancel(int id) {
        std::lock_guard<std::mutex> lock(mutex_);
        timers_.erase(id);
    }

private:
    void run() {
        std::unique_lock<std::mutex> lock(mutex_);
        for (;;) {
            wake_.wait(lock, [this] { return closing_ || !timers_.empty(); });
            if (timers_.empty())
                return;
            auto callback = std::move(timers_.begin()->second);
            timers_.erase(timers_.begin());
            lock.unlock();
            callback();
            callback = nullptr;
            lock.lock();
        }
    }
    std::mutex mutex_;
    std::condition_variable wake_;
    std::map<int, std::function<void()>> timers_;
    int last_id_ = 0;
    bool closing_ = false;
    std::thread thread_;
};

static std::atomic<int> acks_sent{0};

class AckTracker : public std::enable_shared_from_this<AckTracker> {
public:
    explicit AckTracker(EventLoop &loop) : loop_(loop) {}
    ~AckTracker() {
        loop_.cancel(timer_);
        flush();
        alive_ = false;
    }
    void start() {
#ifdef FIXED
        timer_ = loop_.schedule([weak = weak_from_this()] {
            if (auto self = weak.lock())
                self->flush();
        });
#else
        timer_ = loop_.schedule([this] { flush(); });
#endif
    }
    void acknowledge(int message) {
        std::lock_guard<std::mutex> lock(mutex_);
        pending_.insert(message);
    }

private:
    void flush() {
        assert(alive_);
        std::lock_guard<std::mutex> lock(mutex_);
        acks_sent += int(pending_.size());
        pending_.clear();
    }
    EventLoop &loop_;
    std::mutex mutex_;
    std::set<int> pending_;
    int timer_ = 0;
    std::atomic<bool> alive_{true};
};

int main(int argc, char **argv) {
    const int consumers = 3 * (argc > 1 ? std::atoi(argv[1]) : 1);
    {
        EventLoop loop;
        for (int consumer = 0; consumer < consumers; consumer++) {
            auto tracker = std::make_shared<AckTracker>(loop);
            tracker->start();
            for (int message = 0; message < 2; message++)
                tracker->acknowledge(message);
        }
    }
    assert(acks_sent == 2 * consumers);
    return 0;
}
