// add lacks the lock, which polls plainly what it sets atomically.
#include <pthread.h>

static volatile int is_taken;
static int count;

void lock(void) {
  while (__sync_lock_test_and_set(&is_taken, 1))
    while (is_taken) {}
}

void unlock(void) { __sync_lock_release(&is_taken); }

static void *add(void *unused) {
  count = count + 1;
  return unused;
}

int main(void) {
  pthread_t thread;
  pthread_create(&thread, NULL, add, NULL);
  add(NULL);
  pthread_join(thread, NULL);
  return count != 2;
}
