/* No run changes either setting. Only start-up can set `limit`, while a thread may reload `level`. A logger starts before the table is filled. */
#include <pthread.h>
#include <stdlib.h>

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
int limit = 100, level = 1, entries;

void set_limit(const char *text) { limit = atoi(text); }
void (*directives[])(const char *) = {set_limit};

__attribute__((noinline)) static int clamp(int length) { return length > limit ? limit : length; }
__attribute__((noinline)) static int scale(int length) { return level ? length / level : 0; }
__attribute__((noinline)) static void add_entry(void) { entries++; }
__attribute__((noinline)) static void fill(void) { for (int i = 0; i < 3; i++) add_entry(); }

static void *logger(void *unused) { return unused; }

static void *work(void *reloads) {
  if (reloads) level = 0;
  pthread_mutex_lock(&mutex), add_entry(), pthread_mutex_unlock(&mutex);
  return (void *)(long)scale(clamp(200));
}

int main(int count, char **words) {
  pthread_t threads[3];
  for (int i = 2; i < count; i++) directives[0](words[i]);
  pthread_create(&threads[0], NULL, logger, NULL);
  fill();
  for (int i = 1; i < 3; i++) pthread_create(&threads[i], NULL, work, words[1]);
  for (int i = 0; i < 3; i++) pthread_join(threads[i], NULL);
}
