// One method of a registry forgets its mutex. Right: every entry is counted once, at the cost of that mutex (-DFIXED).
#include <map>
#include <mutex>
#include "hot.h"

class Registry {
public:
    void add(unsigned key) { std::lock_guard<std::mutex> hold(mutex_); counts_[key]++; }
    long size() { std::lock_guard<std::mutex> hold(mutex_); return counts_.size(); }

    long drain(unsigned key) {
#ifdef FIXED
        std::lock_guard<std::mutex> hold(mutex_);
#endif
        const long count = counts_[key];
        counts_.erase(key);
        return count;
    }

private:
    std::mutex mutex_;
    std::map<unsigned, long> counts_;
};

static Registry *registry = new Registry;
static struct alignas(64) { long count; } drained[2];

static void operation(int thread, unsigned random) {
    const unsigned key = rounds < 1000 ? 0 : random % 16;
    registry->add(key);
    drained[thread].count += registry->drain(key);
}

static int is_right(long operations) { return registry->size() == 0 && drained[0].count + drained[1].count == operations; }
