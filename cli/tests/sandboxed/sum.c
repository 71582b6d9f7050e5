// Two threads add up the bytes of a file, or of standard input for `-`, and can lose an update. Nothing checks the sum.
// Usage: app INPUT [OUTPUT]. An output file must not exist yet. With NOISE set, the output also has a number that varies.
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static int sum;
static char text[2];

static int value_of(char byte) { return byte; }

static void *add(void *byte) {
  // Plain runs must agree. Without this, an idle core starts the thread in time to lose an update.
  if (byte != text) usleep(2000);
  pthread_mutex_lock(&mutex);
  int seen = sum;
  pthread_mutex_unlock(&mutex);
  int more = value_of(*(char *)byte);
  pthread_mutex_lock(&mutex);
  sum = seen + more;
  pthread_mutex_unlock(&mutex);
  return byte;
}

int main(int count, char **words) {
  if (read(strcmp(words[1], "-") ? open(words[1], O_RDONLY) : 0, text, 2) != 2) return 1;
  int output = count > 2 ? open(words[2], O_WRONLY | O_CREAT | O_EXCL, 0644) : 1;
  long noise = 0;
  if (getenv("NOISE")) getrandom(&noise, sizeof noise, 0);
  pthread_t thread;
  pthread_create(&thread, 0, add, text + 1);
  add(text);
  pthread_join(thread, 0);
  return dprintf(output, "%d %ld\n", sum, noise) < 0;
}
