// Two threads use the lock ENTER of library.c. Only "splits", "races" and "inverts" have a bug.
#include <pthread.h>
#include <string.h>

void ENTER(int *), leave(int *), await(int *, int *);

static const char *name;
int word, other, event = 1;
long total, last_caller;

static void *add(void *id) {
  if (!strcmp(name, "inverts") && id) ENTER(&other);
  ENTER(&word);
  if (!strcmp(name, "inverts") && !id) ENTER(&other);
  if (!strcmp(name, "awaits")) id ? leave(&event) : await(&word, &event);
  long seen = total;
  if (!strcmp(name, "splits")) leave(&word), ENTER(&word);
  total = seen + 1;
  if (!strcmp(name, "inverts")) leave(&other);
  leave(&word);
  if (!strcmp(name, "races")) last_caller = (long)id;
  return 0;
}

int main(int argc, char **argv) {
  pthread_t threads[2];
  name = argv[argc - 1];
  for (long i = 0; i < 2; i++) pthread_create(&threads[i], 0, add, (void *)i);
  for (int i = 0; i < 2; i++) pthread_join(threads[i], 0);
  return total != 2;
}
