/* Two threads read a block that a third has made. No run takes the error path of `make`, and none calls `rewind_block`. */
#include <pthread.h>
#include <stdlib.h>

#define OWN __attribute__((noinline))
struct block { long size, start; };

OWN static struct block *make(long size) {
  struct block *block = malloc(sizeof *block);
  block->size = size, block->start = 1;
  if (size < 4) block->size = 0;
  return block;
}
OWN static void rewind_block(struct block *block) { block->start = 0; }
OWN static long end(struct block *block) { return block->size > 4 ? block->size - 4 : 0; }
OWN static long begin(struct block *block) { return block->start > 0 ? block->start - 1 : 0; }

static void *work(void *block) {
  if (end(block) < begin(block)) rewind_block(block);
  return make(8);
}

static void *start(void *unused) {
  pthread_t threads[2];
  struct block *block = make(8);
  for (int i = 0; i < 2; i++) pthread_create(&threads[i], NULL, work, block);
  for (int i = 0; i < 2; i++) pthread_join(threads[i], NULL);
  return unused;
}

int main(void) {
  pthread_t thread;
  pthread_create(&thread, NULL, start, NULL), pthread_join(thread, NULL);
}
