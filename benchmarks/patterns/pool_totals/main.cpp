// A pool queues a task under its mutex and raises the atomic total afterwards; running = total - queued is then below zero.
// Right: the number of running tasks lies between 0 and the number of workers, and all tasks run.
#include <atomic>
#include <cassert>
#include <condition_variable>
#include <cstdio>
#include <functional>
#include <mutex>
#include <queue>
#include <thread>

class Pool {
public:
    Pool() : worker_(&Pool::work, this) {}
    ~Pool() {
        {
            std::lock_guard<std::mutex> lock(mutex_);
            stopping_ = true;
        }
        available_.notify_all();
        worker_.join();
    }

    void submit(std::function<void()> task) {
        {
            std::lock_guard<std::mutex> lock(mutex_);
            queue_.push(std::move(task));
#ifdef FIXED
            ++unfinished_;
#endif
        }
#ifndef FIXED
        ++unfinished_;
#endif
        available_.notify_one();
    }

    size_t running() {
        std::lock_guard<std::mutex> lock(mutex_);
        return unfinished_ - queue_.size();
    }

private:
    void work() {
        std::unique_lock<std::mutex> lock(mutex_);
        for (;;) {
            available_.wait(lock, [this] { return stopping_ || !queue_.empty(); });
            if (queue_.empty())
                return;
            auto task = std::move(queue_.front());
            queue_.pop();
            lock.unlock();
            task();
            lock.lock();
            --unfinished_;
        }
    }

    std::mutex mutex_;
    std::condition_variable available_;
    std::queue<std::function<void()>> queue_;
    std::atomic<size_t> unfinished_{0};
    bool stopping_ = false;
    std::thread worker_;
};

int main() {
    std::atomic<int> sum{0};
    {
        Pool pool;
        std::thread monitor([&] {
            for (int i = 0; i < 3; i++) {
                size_t running = pool.running();
                std::fprintf(stderr, "%zu running\n", running);
                assert(running <= 1);
            }
        });
        for (int i = 1; i <= 3; i++)
            pool.submit([&sum, i] { sum += i; });
        monitor.join();
    }
    assert(sum == 6);
    return 0;
}
