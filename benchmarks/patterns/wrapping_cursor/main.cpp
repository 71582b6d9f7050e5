// A round-robin cursor is used, advanced and wrapped without a lock.
// Right: four admissions use each of the two lanes twice.
#include <cassert>
#include <memory>
#include <mutex>
#include <thread>
#include <vector>

struct Lane {
    int number;
    int id() const { return number; }
};

class Tollgate {
public:
    Tollgate() : lanes_(2) {
        for (int n = 0; n < 2; n++) lanes_[n] = std::make_shared<Lane>(Lane{n});
    }
    __attribute__((noinline)) int admit() {
#ifdef FIXED
        std::lock_guard<std::mutex> hold(mutex_);
#endif
        int id = lanes_.at(turn_)->id();
        ++turn_;
        if (turn_ >= lanes_.size())
            turn_ = 0;
        return id;
    }

private:
    std::vector<std::shared_ptr<Lane>> lanes_;
    std::mutex mutex_;
    size_t turn_ = 0;
};

int main() {
    Tollgate gate;
    int sums[2] = {};
    auto drive = [&](int me) {
        for (int i = 0; i < 2; i++) sums[me] += gate.admit();
    };
    std::thread a(drive, 0), b(drive, 1);
    a.join();
    b.join();
    assert(sums[0] + sums[1] == 2);
}
