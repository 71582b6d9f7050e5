// Tally::add lacks the mutex. So does Tally::is_zero, which nothing calls or instantiates.
#include <cassert>
#include <mutex>
#include <pthread.h>

template <class Number> class Tally {
public:
  void add() { sum_ += 1; }
  bool is_zero() { return sum_ == 0; }
  Number sum() {
    std::lock_guard<std::mutex> hold(mutex_);
    return sum_;
  }

private:
  std::mutex mutex_;
  Number sum_ = 0;
};

static Tally<long> tally;

int main() {
  pthread_t thread;
  pthread_create(&thread, nullptr, [](void *unused) { return tally.add(), unused; }, nullptr);
  tally.add();
  pthread_join(thread, nullptr);
  assert(tally.sum() == 2);
}
