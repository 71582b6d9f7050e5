// Only a class that the test does not use shows how the project locks.
// patch: +  os::Mutex mutex_;
// patch: +    os::MutexLock lock(mutex_);
// not: std::
#include <assert.h>
#include "portable.h"

class Unused {
 public:
  void reset() {
    os::MutexLock lock(guard_);
    uses_ = 0;
  }

 private:
  os::Mutex guard_;
  int uses_;
};

class Sum {
 public:
  void add(double x) {
    total_ = total_ + x;
  }
  double total() { return total_; }

 private:
  double total_;
};

static Sum sum;

static void *run(void *p) {
  sum.add(1);
  return p;
}

int main() {
  pthread_t t;
  pthread_create(&t, 0, run, 0);
  run(0);
  pthread_join(t, 0);
  assert(sum.total() == 2);
}
