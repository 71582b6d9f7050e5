// Two request threads format times by gmtime and strftime; gmtime's result lies in one buffer of the C library.
// Right: every job carries the text of its own time.
#include <cassert>
#include <cstdio>
#include <ctime>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

struct Request {
    time_t when;
    const char *expected;
};

static std::string format_time(const char *format, time_t when) {
    char text[64];
#ifdef FIXED
    struct tm storage;
    struct tm *parts = gmtime_r(&when, &storage);
#else
    struct tm *parts = gmtime(&when);
#endif
    size_t length = strftime(text, sizeof text, format, parts);
    return std::string(text, length);
}

class JobTable {
public:
    void insert(const std::string &next_run) {
        std::lock_guard<std::mutex> lock(mutex_);
        rows_.push_back(next_run);
    }
    size_t size() {
        std::lock_guard<std::mutex> lock(mutex_);
        return rows_.size();
    }

private:
    std::mutex mutex_;
    std::vector<std::string> rows_;
};

static void serve(JobTable &jobs, const std::vector<Request> &requests) {
    for (const Request &request : requests) {
        std::string next_run = format_time("%Y-%m-%d %H:%M", request.when);
        std::fprintf(stderr, "job scheduled for %s\n", next_run.c_str());
        assert(next_run == request.expected);
        jobs.insert(next_run);
    }
}

int main() {
    JobTable jobs;
    std::vector<Request> early{{0, "1970-01-01 00:00"}, {3600, "1970-01-01 01:00"}, {86400, "1970-01-02 00:00"}};
    std::vector<Request> late{{946684800, "2000-01-01 00:00"}, {946684860, "2000-01-01 00:01"}};
    std::thread first([&] { serve(jobs, early); });
    std::thread second([&] { serve(jobs, late); });
    first.join();
    second.join();
    assert(jobs.size() == 5);
    return 0;
}
