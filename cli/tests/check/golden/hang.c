/* A lost update leads into an endless loop without a step. The files beside this one depend on its text. */
#include <pthread.h>
static int x;
static void *add(void *unused) { int seen = x; x = seen + 1; return unused; }
int main(void) {
  pthread_t other;
  pthread_create(&other, 0, add, 0);
  add(0);
  pthread_join(other, 0);
  if (x != 2)
    for (;;) __asm__ volatile("pause");
}
