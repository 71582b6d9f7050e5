// One thread sums a list with a fail-fast iterator while another appends to it.
#include <assert.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdlib.h>

struct list { int items[4], length; };
struct iterator { struct list *list; int at, length; };

void list_add(struct list *list, int item) { list->items[list->length++] = item; }

struct iterator *list_iterator(struct list *list) {
  struct iterator *iterator = malloc(sizeof *iterator);
  *iterator = (struct iterator){list, 0, list->length};
  return iterator;
}

bool iterator_has_next(struct iterator *iterator) { return iterator->at < iterator->list->length; }

int iterator_next(struct iterator *iterator) {
  assert(iterator->length == iterator->list->length);
  return iterator->list->items[iterator->at++];
}

static void *append(void *list) {
  list_add(list, 3);
  return NULL;
}

int main(void) {
  struct list list = {{1, 2}, 2};
  pthread_t thread;
  pthread_create(&thread, NULL, append, &list);
  struct iterator *iterator = list_iterator(&list);
  int sum = 0;
  while (iterator_has_next(iterator)) sum += iterator_next(iterator);
  free(iterator);
  pthread_join(thread, NULL);
  assert(sum == 3 || sum == 6);
}
