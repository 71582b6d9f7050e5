// Fails if a library's back-off ends between two reads of another thread.
#include <pthread.h>

void back_off(void), leave(int *);
static _Atomic int is_over;

static void *compare(void *unused) {
  leave(&(int){0});
  return (void *)(long)(is_over != is_over);
}

int main(void) {
  pthread_t other;
  void *differs;
  pthread_create(&other, 0, compare, 0);
  back_off();
  is_over = 1;
  pthread_join(other, &differs);
  return !!differs;
}
