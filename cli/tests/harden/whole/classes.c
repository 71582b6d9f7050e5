/* A callee changes a size class under the mutex. The size is its first field, and is read without the mutex. That is right unless the callee
   also RESIZES the class. */
#include <pthread.h>

static struct class { long size, used; } classes[8];
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static long allocations;

void use(struct class *class) {
  class->used++;
#ifdef RESIZES
  class->size++;
#endif
}

/* No test calls these two. */
void reserve(int class) {
  pthread_mutex_lock(&mutex);
  use(&classes[class]);
  pthread_mutex_unlock(&mutex);
}

long step(int class) { return classes[class + 1].size - classes[class].size; }

void *unused[] = {reserve, step};

static void *work(void *given) {
  pthread_mutex_lock(&mutex);
  allocations++;
  pthread_mutex_unlock(&mutex);
  return given;
}

int main(void) {
  pthread_t threads[2];
  for (int i = 0; i < 8; i++) classes[i].size = 8 << i;
  for (int i = 0; i < 2; i++) pthread_create(&threads[i], NULL, work, NULL);
  for (int i = 0; i < 2; i++) pthread_join(threads[i], NULL);
}
