// Two threads pass their texts through one buffer.
#include <assert.h>
#include <pthread.h>
#include <string.h>

static char line[32];
static size_t size = 3;

static void *work(void *text) {
  char own[32];
  memcpy(line, text, size);
  memcpy(own, line, size);
  assert(!strcmp(own, text));
  return 0;
}

int main(int count, char **words) {
  size += count;
  pthread_t other;
  pthread_create(&other, 0, work, "one");
  work("two");
  pthread_join(other, 0);
}
