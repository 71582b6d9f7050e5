// Workers loop on `while (!jobs.empty()) jobs.take()`; each call locks, but two may see the last job.
// Right: nothing is taken from an empty queue, and every job has one result.
#include <cassert>
#include <deque>
#include <iostream>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

class JobQueue {
public:
    void put(std::string job) {
        std::lock_guard<std::mutex> lock(mutex_);
        jobs_.push_back(std::move(job));
    }
    bool empty() {
        std::lock_guard<std::mutex> lock(mutex_);
        return jobs_.empty();
    }
    std::optional<std::string> take() {
        std::lock_guard<std::mutex> lock(mutex_);
#ifdef FIXED
        if (jobs_.empty())
            return std::nullopt;
#endif
        assert(!jobs_.empty());
        std::string job = std::move(jobs_.front());
        jobs_.pop_front();
        return job;
    }

private:
    std::mutex mutex_;
    std::deque<std::string> jobs_;
};

struct Results {
    std::mutex mutex;
    std::map<std::string, std::string> paths;
};

static void find_program(const std::string &name, Results &results) {
    std::string path = "bin/" + name;
    std::lock_guard<std::mutex> lock(results.mutex);
    results.paths.emplace(name, path);
    std::cerr << "Found program " << name << std::endl;
}

static void worker(JobQueue &jobs, Results &results) {
#ifdef FIXED
    while (auto job = jobs.take())
        find_program(*job, results);
#else
    while (!jobs.empty())
        find_program(*jobs.take(), results);
#endif
}

int main() {
    JobQueue jobs;
    Results results;
    for (const char *name : {"bison", "flex", "perl", "sed", "awk"})
        jobs.put(name);
    std::vector<std::thread> threads;
    for (int i = 0; i < 2; i++)
        threads.emplace_back(worker, std::ref(jobs), std::ref(results));
    for (auto &thread : threads)
        thread.join();
    assert(results.paths.size() == 5);
    return 0;
}
