// add() forgets the mutex.
#include <mutex>

template <class T> class Bag {
    std::mutex mutex;
    T items[8] = {};
    int count = 0;
public:
    void add(const T &item) { items[count] = item, count++; }
    T take() { std::lock_guard<std::mutex> guard(mutex); return count ? items[--count] : T(); }
};
