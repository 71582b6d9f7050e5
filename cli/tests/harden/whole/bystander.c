/* `relink` changes an item without the list's lock. It races only with `report`, which has that lock if LOCKED is defined. */
#include <pthread.h>
#include <unistd.h>

struct item { int class; };
static pthread_rwlock_t list = PTHREAD_RWLOCK_INITIALIZER;
static volatile int reported;

static void link_in(struct item *item) { pthread_rwlock_wrlock(&list), item->class |= 1, pthread_rwlock_unlock(&list); }
static void take_out(struct item *item) { pthread_rwlock_wrlock(&list), item->class &= ~1, pthread_rwlock_unlock(&list); }
static void relink(struct item *item) { item->class = (item->class & 63) + 64 * (getpid() > 0); }

static void *report(void *item) {
  for (int i = 0; i < 50; i++, usleep(100)) {
#ifdef LOCKED
    pthread_rwlock_wrlock(&list), reported = ((struct item *)item)->class, pthread_rwlock_unlock(&list);
#else
    reported = ((struct item *)item)->class;
#endif
  }
  return NULL;
}

int main(void) {
  static struct item item;
  pthread_t reporter;
  pthread_create(&reporter, NULL, report, &item);
  for (int i = 0; i < 50; i++, usleep(100)) take_out(&item), relink(&item), link_in(&item);
  return pthread_join(reporter, NULL);
}
