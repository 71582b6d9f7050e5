// Correct: the C++ runtime orders the initialization of a local static before its uses.
#include <pthread.h>
static volatile int seed = 1;
static void *use(void *unused) {
  static volatile int value = seed;
  return value ? unused : nullptr;
}
int main() {
  pthread_t t;
  pthread_create(&t, nullptr, use, nullptr);
  use(nullptr);
  pthread_join(t, nullptr);
}
