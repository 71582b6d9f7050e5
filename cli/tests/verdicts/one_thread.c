// Wrong uses of mutexes by the only thread, chosen by the first argument. `renewed` and `replaced` have none.
#include <pthread.h>
#include <string.h>

static pthread_mutex_t locks[3];

static void nest(int outer, int inner) {
  pthread_mutex_lock(locks + outer);
  pthread_mutex_lock(locks + inner);
  pthread_mutex_unlock(locks + inner);
  pthread_mutex_unlock(locks + outer);
}

int main(int count, char **arguments) {
  const char *name = arguments[count - 1];
  nest(0, 1);
  nest(1, 2);
  if (!strcmp(name, "unlock")) return pthread_mutex_unlock(locks), 0;
  if (!strcmp(name, "renewed")) pthread_mutex_init(locks + 1, 0);
  if (!strcmp(name, "replaced")) pthread_mutex_init(locks, 0);
  nest(2, 0);
}
