// A meter keeps a row of counters and a total. read() sums the row in a loop, through two levels of accessors, then reads the total.
// Right: the total of a reading agrees with its table.
#include <atomic>
#include <cassert>
#include <mutex>
#include <thread>
#include <vector>

class Cell {
public:
    void add(long n) {
        long old = value_.load();
        while (!value_.compare_exchange_weak(old, old + n)) {
        }
    }
    long get() const { return value_; }

private:
    std::atomic<long> value_{0};
};

class Tally {
public:
    void add(long n) { cell_.add(n); }
    long get() const { return cell_.get(); }

private:
    Cell cell_;
};

struct Row { long up_to = 0, packets = 0; };
struct Reading { std::vector<Row> rows; long packets = 0, bytes = 0; };

#ifdef FIXED
#define GUARD std::lock_guard<std::mutex> lock(mutex_)
#else
#define GUARD
#endif

class Meter {
public:
    void count(long size) {
        size_t row = size / 64;
        GUARD;
        bytes_.add(size);
        by_size_[row].add(1);
    }
    Reading read() const {
        GUARD;
        Reading reading;
        long packets = 0;
        reading.rows.reserve(by_size_.size());
        for (size_t i = 0; i < by_size_.size(); i++) {
            packets += by_size_[i].get();
            reading.rows.push_back(Row{long(64 * (i + 1)), packets});
        }
        reading.packets = packets;
        reading.bytes = bytes_.get();
        return reading;
    }

private:
    mutable std::mutex mutex_;
    std::vector<Tally> by_size_ = std::vector<Tally>(4);
    Cell bytes_;
};

int main() {
    Meter meter;
    auto send = [&] { for (int i = 0; i < 3; i++) meter.count(100); };
    std::thread a(send), b(send);
    for (int i = 0; i < 2; i++) {
        Reading reading = meter.read();
        assert(reading.bytes == 100 * reading.packets);
    }
    a.join();
    b.join();
    return 0;
}
