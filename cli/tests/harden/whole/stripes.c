/* `add` forgets the mutex of its stripe, so the helpers race that the other functions call under it. */
#include <pthread.h>
#include <unistd.h>

static pthread_mutex_t mutexes[4] = {PTHREAD_MUTEX_INITIALIZER};
static struct entry { struct entry *next; } entries[2][40], *heads[4];
static long longest[4];

static void insert(int stripe, struct entry *entry) {
  entry->next = heads[stripe];
  getppid();
  heads[stripe] = entry;
}

static void note(int stripe, long length) {
  if (longest[stripe] < length) getppid(), longest[stripe] = length;
}

void add(int stripe, struct entry *entry, long length) { insert(stripe, entry), note(stripe, length); }

void restore(int stripe, struct entry *entry, long length) {
  pthread_mutex_lock(&mutexes[stripe]);
  insert(stripe, entry), note(stripe, length);
  pthread_mutex_unlock(&mutexes[stripe]);
}

static void *work(void *number) {
  for (int i = 0; i < 40; i++) (number ? add : restore)(i % 4, &entries[(long)number][i], 2 * i + (long)number);
  return NULL;
}

int main(void) {
  pthread_t threads[2];
  for (long i = 0; i < 2; i++) pthread_create(&threads[i], NULL, work, (void *)i);
  for (int i = 0; i < 2; i++) pthread_join(threads[i], NULL);
}
