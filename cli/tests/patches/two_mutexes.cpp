// No access in the race holds a mutex. Only the source says which one guards the sum.
// patch: void add(int times) {\n+    Guard guard(sum_mutex_);\n     for
// not: +    Guard guard(users_mutex_)
#include "guard.h"

class Sum {
public:
  void use() {
    Guard guard(users_mutex_);
    users_++;
  }
  void add(int times) {
    for (int i = 0; i < times; i++) {
      sum_++;
    }
  }
  int get() {
    Guard guard(sum_mutex_);
    return sum_;
  }

private:
  Mutex users_mutex_, sum_mutex_;
  int users_ = 0, sum_ = 0;
};

static Sum sum;

int main() {
  pthread_t t;
  sum.use();
  pthread_create(&t, nullptr, [](void *p) { return sum.add(1), p; }, nullptr);
  sum.add(1);
  pthread_join(t, nullptr);
  assert(sum.get() == 2);
}
