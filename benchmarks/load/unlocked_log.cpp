// Threads append to one vector without a lock, and flush it when it is full. Right: no record is lost, at the cost of a mutex (-DFIXED).
#include <mutex>
#include <vector>
#include "hot.h"

static std::mutex mutex;
static std::vector<unsigned> records;
static long flushed;

static void operation(int, unsigned random) {
#ifdef FIXED
    std::lock_guard<std::mutex> hold(mutex);
#endif
    records.push_back(random);
    if (records.size() >= 3) {
        flushed += records.size();
        records.clear();
    }
}

static int is_right(long operations) { return flushed + (long)records.size() == operations; }
