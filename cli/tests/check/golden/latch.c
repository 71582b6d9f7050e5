/* With -DLIBRARY, a lock of a prebuilt library. Otherwise a program that takes two in both orders, the first as its argument says. */
#include <pthread.h>
#include <semaphore.h>
#ifdef LIBRARY
void latch_lock(sem_t *latch) { sem_wait(latch); }
void latch_unlock(sem_t *latch) { sem_post(latch); }
void latch_read(sem_t *latch) { sem_wait(latch); }
void latch_unread(sem_t *latch) { sem_post(latch); }
int latch_try(sem_t *latch) { return !sem_trywait(latch); }
void latch_wait(sem_t *event, sem_t *latch) { sem_post(latch), sem_wait(event), sem_wait(latch); }
#else
void latch_lock(sem_t *), latch_unlock(sem_t *), latch_read(sem_t *), latch_unread(sem_t *);
int latch_try(sem_t *);
sem_t first, second;
static void *backward(void *unused) { return latch_lock(&second), latch_lock(&first), latch_unlock(&first), latch_unlock(&second), unused; }
int main(int argc, char **argv) {
  pthread_t thread;
  sem_init(&first, 0, 1), sem_init(&second, 0, 1);
  if (*argv[1] == 'l') latch_lock(&first);
  else if (*argv[1] == 'r') latch_read(&first);
  else if (!latch_try(&first)) return 1;
  pthread_create(&thread, 0, backward, 0);
  latch_lock(&second), latch_unlock(&second);
  *argv[1] == 'r' ? latch_unread(&first) : latch_unlock(&first);
  pthread_join(thread, 0);
}
#endif
