// A getter and a setter each lock, and their caller updates through both. Right: no update is lost, at the cost of one section (-DFIXED).
#include <mutex>
#include "hot.h"

class alignas(64) Stock {
public:
    long get() { std::lock_guard<std::mutex> hold(mutex_); return count_; }
    void set(long count) { std::lock_guard<std::mutex> hold(mutex_); count_ = count; }
    void add() { std::lock_guard<std::mutex> hold(mutex_); count_++; }

private:
    std::mutex mutex_;
    long count_ = 0;
};

static Stock *stocks = new Stock[64];

static void operation(int, unsigned random) {
    Stock &stock = stocks[rounds < 1000 ? 0 : random % 64];
#ifdef FIXED
    stock.add();
#else
    stock.set(stock.get() + 1);
#endif
}

static int is_right(long operations) {
    for (int n = 0; n < 64; n++)
        operations -= stocks[n].get();
    return operations == 0;
}
