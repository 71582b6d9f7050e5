// A correct thread pool with futures and a statistics counter. `task_pool N` runs N small tasks.
// Right: profiled with a test-sized N and run with a large one, the hardened build stays within the time budget.
#include <atomic>
#include <cassert>
#include <condition_variable>
#include <cstdlib>
#include <deque>
#include <functional>
#include <future>
#include <mutex>
#include <thread>
#include <vector>

class Pool {
public:
    explicit Pool(int threads) {
        for (int i = 0; i < threads; i++)
            workers_.emplace_back([this] { work(); });
    }

    ~Pool() {
        {
            std::lock_guard<std::mutex> hold(mutex_);
            stopping_ = true;
        }
        ready_.notify_all();
        for (auto &worker : workers_)
            worker.join();
    }

    std::future<unsigned> submit(std::function<unsigned()> job) {
        std::packaged_task<unsigned()> task(std::move(job));
        auto result = task.get_future();
        {
            std::lock_guard<std::mutex> hold(mutex_);
            queue_.push_back(std::move(task));
        }
        submitted_++;
        ready_.notify_one();
        return result;
    }

    long pending() const { return submitted_ - started_; }

private:
    void work() {
        for (;;) {
            std::unique_lock<std::mutex> hold(mutex_);
            ready_.wait(hold, [this] { return stopping_ || !queue_.empty(); });
            if (queue_.empty())
                return;
            auto task = std::move(queue_.front());
            queue_.pop_front();
            hold.unlock();
            started_++;
            task();
        }
    }

    std::mutex mutex_;
    std::condition_variable ready_;
    std::deque<std::packaged_task<unsigned()>> queue_;
    std::atomic<long> submitted_{0}, started_{0};
    bool stopping_ = false;
    std::vector<std::thread> workers_;
};

static unsigned scramble(unsigned x) {
    for (int i = 0; i < 1000; i++)
        x = (x ^ x >> 15) * 2654435761u + 1;
    return x;
}

int main(int, char **argv) {
    const long tasks = std::atol(argv[1]), batch = 2000;
    Pool pool(2);
    for (long first = 0; first < tasks; first += batch) {
        std::vector<std::future<unsigned>> results;
        for (long i = first; i < tasks && i < first + batch; i++)
            results.push_back(pool.submit([i] { return scramble(i); }));
        assert(results[0].get() == scramble(first));
        for (size_t i = 1; i < results.size(); i++)
            results[i].get();
    }
    assert(pool.pending() == 0);
}
