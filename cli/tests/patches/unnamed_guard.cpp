// Every guard is a temporary. Once they have names, put() must not call size(); clear() is never instantiated.
// patch: +    Guard lock{mutex_};\n+    items_[count_] = item;
// patch: +    Guard lock{mutex_};\n     count_ = 0;
// patch: +    Guard lock{mutex_};\n     return count_;
#include "guard.h"

template <class T> class Stack {
public:
  void put(T item) {
    Guard{mutex_};
    items_[size()] = item;
    count_++;
  }
  void clear() {
    Guard{mutex_};
    count_ = 0;
  }
  int size() const {
    Guard{mutex_};
    return count_;
  }

private:
  mutable Mutex mutex_;
  T items_[2];
  int count_ = 0;
};

static Stack<int> stack;

int main() {
  pthread_t t;
  pthread_create(&t, nullptr, [](void *p) { return stack.put(1), p; }, nullptr);
  stack.put(2);
  pthread_join(t, nullptr);
  assert(stack.size() == 2);
}
