// The library counts the users of its table, with no mutex. The test's threads call it under a mutex of their own.
#include <pthread.h>
#include <stdlib.h>

void table_open(void), table_close(void);

#ifdef LIBRARY
static int users, *table;

void table_open(void) {
  if (users++ > 0) return;  // COUNT
  table = calloc(4, sizeof *table);
}

void table_close(void) {
  if (--users == 0) free(table), table = 0;
}
#else
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;

static void *work(void *unused) {
  for (int i = 0; i < 3; i++) {
    pthread_mutex_lock(&mutex);
    table_open(), table_close();
    pthread_mutex_unlock(&mutex);
  }
  return unused;
}

int main(void) {
  pthread_t threads[2];
  for (int i = 0; i < 2; i++) pthread_create(&threads[i], 0, work, 0);
  for (int i = 0; i < 2; i++) pthread_join(threads[i], 0);
}
#endif
