// Entries are added to a sorted list without the mutex that its other users hold. The list keeps its comparator.
#include <assert.h>
#include <pthread.h>
#include <stdlib.h>

struct list {
  int (*compare)(const void *, const void *);
  void *items[4];
  int length;
};

void list_init(struct list *list, int (*compare)(const void *, const void *)) { list->compare = compare; }

void list_insert(struct list *list, void *item) {
  int at = list->length;
  for (; at > 0 && list->compare(list->items[at - 1], item) > 0; at--) list->items[at] = list->items[at - 1];
  list->items[at] = item;
  list->length++;
}

struct entry {
  int rank;
};

static struct {
  pthread_mutex_t mutex;
  struct list entries;
} registry;

void *(*allocate)(size_t) = malloc;

static int by_rank(const void *one, const void *other) { return ((const struct entry *)one)->rank - ((const struct entry *)other)->rank; }

void registry_init(void) {
  pthread_mutex_init(&registry.mutex, NULL);
  list_init(&registry.entries, by_rank);
}

void registry_add(int rank) {
  struct entry *entry = allocate(sizeof *entry);
  entry->rank = rank;
  list_insert(&registry.entries, entry);
}

void registry_adopt(struct entry *own) {
  pthread_mutex_lock(&registry.mutex);
  list_insert(&registry.entries, own);
  pthread_mutex_unlock(&registry.mutex);
}

int registry_count(void) {
  pthread_mutex_lock(&registry.mutex);
  int count = registry.entries.length;
  pthread_mutex_unlock(&registry.mutex);
  return count;
}

static void *add(void *unused) {
  registry_add(1);
  return unused;
}

int main(void) {
  pthread_t thread;
  registry_init();
  pthread_create(&thread, NULL, add, NULL);
  registry_add(2);
  pthread_join(thread, NULL);
  assert(registry_count() == 2);
}
