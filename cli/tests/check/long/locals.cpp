// `sum` lies where memory was shared before, so a build with hooks on it has steps there. `locals.schedule` is of such a build.
#include <assert.h>
#include <pthread.h>

struct Sum {
  int total = 0;
  void add(int more) { total += more; }
};

static int count;

static void *clear(void *words) { return __builtin_memset(words, 0, 1024); }

__attribute__((noinline)) static void share_the_stack() {
  char words[1024];
  pthread_t other;
  pthread_create(&other, nullptr, clear, words);
  pthread_join(other, nullptr);
  clear(words);
  asm volatile("" : : "r"(words) : "memory");
}

__attribute__((noinline)) static void *increment(void *) {
  volatile char gap[256];
  gap[count & 255] = 0;
  Sum sum;
  sum.add(count);
  sum.add(1);
  count = sum.total;
  sum.add(1);
  return nullptr;
}

int main() {
  share_the_stack();
  pthread_t other;
  pthread_create(&other, nullptr, increment, nullptr);
  increment(nullptr);
  pthread_join(other, nullptr);
  assert(count == 2);
}
