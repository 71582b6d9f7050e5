/* A block is a request that two threads have in turn, and then a spare block that two threads count in without a lock. */
#include <pthread.h>
#include <stdlib.h>

#define OWN __attribute__((noinline))
#define MEET pthread_barrier_wait(&recycled)
struct request { long length, status; };
struct spare { long uses, size; };
static pthread_barrier_t recycled;
static void *block;

OWN void parse(struct request *request) { request->length = request->length * 3 + 1; }
OWN void use(struct spare *spare) { spare->uses = spare->uses * 3 + 1; }

static void *other(void *unused) { return parse(block), MEET, MEET, use(block), unused; }

int main(void) {
  pthread_t thread;
  block = calloc(1, sizeof(struct request)), pthread_barrier_init(&recycled, NULL, 2);
  pthread_create(&thread, NULL, other, NULL);
  MEET, parse(block), MEET, use(block);
  pthread_join(thread, NULL);
}
