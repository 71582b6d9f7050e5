// Only one branch of one overload is compiled. The message names the member, not the local reference to it.
// patch: void add(T) {\n+    Guard guard(mutex_);
// patch: +      Guard guard(mutex_);\n       total_ = total_ * 2 + 3;
// patch: +      Guard guard(mutex_);\n       total_ = total_ * 2 + 4;
// not: reads sum
// not: writes sum
#include "guard.h"

class Tally {
public:
  template <class T> void add(T) {
    if constexpr (sizeof(T) == 1) {
      total_ = total_ * 2 + 1;
    } else {
      total_ = total_ * 2 + 2;
    }
  }
  template <class T> void add(T, T other) {
    if constexpr (sizeof(T) == 1) {
      total_ = total_ * 2 + 3;
    } else {
      total_ = total_ * 2 + 4;
      total_ += this->*other;
    }
  }
  int bump() {
    Guard guard(mutex_);
    int &sum = total_;
    return ++sum;
  }

private:
  Mutex mutex_;
  int total_ = 0;
};

static Tally tally;

int main() {
  pthread_t t;
  pthread_create(&t, nullptr, [](void *p) { return tally.bump(), p; }, nullptr);
  tally.add('a');
  pthread_join(t, nullptr);
  assert(tally.bump() >= 3);
}
