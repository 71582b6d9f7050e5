// In a twin that the test does not run, an earlier operand makes the weak pointer valid.
// patch: Lock fallback_ once in Fonts::fallback
// not: = sizes_.at(size).lock();
#include <cassert>
#include <map>
#include <memory>
#include <mutex>
#include <thread>

class Fonts {
public:
    std::shared_ptr<int> fallback() {
        std::lock_guard<std::mutex> lock(mutex_);
        if (!fallback_.expired())
            return fallback_.lock();
        auto fresh = std::make_shared<int>(12);
        fallback_ = fresh;
        return fresh;
    }

    std::shared_ptr<int> sized(int size) {
        std::lock_guard<std::mutex> lock(mutex_);
        if (sizes_.count(size) && !sizes_.at(size).expired())
            return sizes_.at(size).lock();
        auto fresh = std::make_shared<int>(size);
        sizes_[size] = fresh;
        return fresh;
    }

private:
    std::mutex mutex_;
    std::weak_ptr<int> fallback_;
    std::map<int, std::weak_ptr<int>> sizes_;
};

int main(int argc, char **) {
    Fonts fonts;
    if (argc > 1)
        return *fonts.sized(9) != 9;
    std::thread other([&] { assert(fonts.fallback()); });
    assert(fonts.fallback());
    other.join();
}
