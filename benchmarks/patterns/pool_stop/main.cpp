// A pool sets its atomic stop flag and notifies without the mutex; a worker between its predicate and its wait sleeps for ever.
// Right: every pool shuts down, and all work has run. An argument scales the work.
#include <atomic>
#include <cassert>
#include <condition_variable>
#include <cstdlib>
#include <functional>
#include <future>
#include <memory>
#include <mutex>
#include <queue>
#include <thread>
#include <vector>

class WorkPool {
public:
    explicit WorkPool(int size) : size_(size) {}
    ~WorkPool() {
        stop();
        for (auto &thread : threads_)
            thread.join();
    }
    template <class F> std::future<int> post(F f) {
        std::call_once(started_, [this] {
            for (int i = 0; i < size_; i++)
                threads_.emplace_back([this] { run(); });
        });
        auto task = std::make_shared<std::packaged_task<int()>>(std::move(f));
        auto result = task->get_future();
        {
            std::lock_guard<std::mutex> lock(mutex_);
            queue_.push([task] { (*task)(); });
        }
        wake_.notify_one();
        return result;
    }
    void stop() {
        {
#ifdef FIXED
            std::lock_guard<std::mutex> lock(mutex_);
#endif
            stop_.store(true, std::memory_order_release);
        }
        wake_.notify_all();
    }

private:
    void run() {
        for (;;) {
            std::function<void()> work;
            {
                std::unique_lock<std::mutex> lock(mutex_);
                wake_.wait(lock, [this] { return !queue_.empty() || stop_.load(std::memory_order_acquire); });
                if (queue_.empty())
                    return;
                work = std::move(queue_.front());
                queue_.pop();
            }
            work();
        }
    }
    const int size_;
    std::mutex mutex_;
    std::condition_variable wake_;
    std::queue<std::function<void()>> queue_;
    std::atomic<bool> stop_{false};
    std::once_flag started_;
    std::vector<std::thread> threads_;
};

int main(int argc, char **argv) {
    const int scale = argc > 1 ? std::atoi(argv[1]) : 1;
    for (int round = 0; round < scale; round++) {
        WorkPool pool(2);
        std::vector<std::future<int>> squares;
        for (int n = 1; n <= 3; n++)
            squares.push_back(pool.post([n] { return n * n; }));
        int sum = 0;
        for (auto &square : squares)
            sum += square.get();
        assert(sum == 14);
    }
    return 0;
}
