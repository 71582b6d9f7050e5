// prices() copies a pointer without the mutex under which publish() replaces it. is_current() names no field.
#include <memory>
#include <mutex>
#include <thread>

struct Prices {
    explicit Prices(int own) : day(own) {}
    ~Prices() { day = 0; }
    int day;
};

class Shop {
public:
    std::shared_ptr<Prices> prices() { return prices_; }
    bool is_current() { return prices()->day > 0; }
    void publish(int day) {
        auto next = std::make_shared<Prices>(day);
        std::lock_guard<std::mutex> hold(mutex_);
        prices_.swap(next);
    }

private:
    std::mutex mutex_;
    std::shared_ptr<Prices> prices_ = std::make_shared<Prices>(1);
};

int main() {
    Shop shop;
    bool is_good = true;
    std::thread till([&] { is_good = shop.is_current(); });
    shop.publish(2);
    till.join();
    return !is_good;
}
