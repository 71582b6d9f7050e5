// A critical section of a mutex from a header is split.
#include <oneapi/tbb/spin_mutex.h>

#include <thread>

static tbb::spin_mutex mutex;
static int total;

static void add() {
  mutex.lock();
  int seen = total;
  mutex.unlock();
  mutex.lock();
  total = seen + 1;
  mutex.unlock();
}

int main() {
  std::thread other(add);
  add();
  other.join();
  return total != 2;
}
