/* A producer publishes each node, by an atomic instruction or a PREBUILT one. With LATE it reads the node after that, and else before. */
#include <pthread.h>
#include <stdlib.h>
#include <unistd.h>

#ifdef PREBUILT
struct node *exchange(struct node **, struct node *);
#else
#define exchange(place, node) __atomic_exchange_n(place, node, __ATOMIC_SEQ_CST)
#endif

struct node { long kind, value; };
static struct node *top;

static void *produce(void *unused) {
  long sum = 0;
  for (int i = 0; i < 8; i++, usleep(2000)) {
    struct node *node = malloc(sizeof *node);
    node->value = 1;
#ifdef LATE
    exchange(&top, node), sum += node->value;
#else
    sum += node->value, exchange(&top, node);
#endif
  }
  return (void *)sum;
}

int main(void) {
  pthread_t producer;
  long received = 0;
  pthread_create(&producer, NULL, produce, NULL);
  while (received == 0) {
    struct node *node = exchange(&top, NULL);
    received += node ? node->value : usleep(500);
  }
  return pthread_join(producer, NULL);
}
