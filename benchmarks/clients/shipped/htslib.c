/* Threads share a pool of workers, for queues of their own jobs and for BGZF files. Results and blocks must come back whole and in order. */
#include <htslib/bgzf.h>
#include <htslib/thread_pool.h>

#include "load.h"

enum { QUEUES = 450, JOBS = 64, WINDOW = 16, FILES = 9, BLOCKS = 800, WORDS = 16 };

static hts_tpool *pool;

static void *mix(void *argument) {
  unsigned long value = (unsigned long)argument;
  for (int i = 0; i < 20; i++) value = (value ^ value >> 15) * 2654435761u + 1;
  return (void *)value;
}

static void *run_jobs(void *number) {
  for (long round = 0; round < QUEUES; round++) {
    hts_tpool_process *queue = hts_tpool_process_init(pool, WINDOW, 0);
    CHECK(queue);
    long first = ((long)number * QUEUES + round) * JOBS;
    for (long sent = 0, received = 0; received < JOBS; received++) {
      while (sent < JOBS && sent - received < WINDOW) CHECK(hts_tpool_dispatch(pool, queue, mix, (void *)(first + sent++)) == 0);
      CHECK(hts_tpool_process_sz(queue) == sent - received);
      hts_tpool_result *result = hts_tpool_next_result(queue);
      if (!result) result = hts_tpool_next_result_wait(queue);
      CHECK(result && hts_tpool_result_data(result) == mix((void *)(first + received)));
      hts_tpool_delete_result(result, 0);
    }
    CHECK(hts_tpool_process_empty(queue));
    hts_tpool_process_destroy(queue);
  }
  return NULL;
}

static void fill(long *block, long seed) {
  for (int i = 0; i < WORDS; i++) block[i] = seed * WORDS + i;
}

static void *copy_files(void *number) {
  char name[] = {'a' + (long)number, 0};
  for (long round = 0; round < FILES; round++) {
    long block[WORDS], expected[WORDS], first = ((long)number * FILES + round) * BLOCKS;
    BGZF *file = bgzf_open(name, "w0");
    CHECK(file && bgzf_thread_pool(file, pool, WINDOW) == 0);
    for (int i = 0; i < BLOCKS; i++) {
      fill(block, first + i);
      /* Asking for room for a whole block ends the current one without waiting for it. */
      CHECK(bgzf_write(file, block, sizeof block) == sizeof block && bgzf_flush_try(file, BGZF_BLOCK_SIZE) == 0);
    }
    CHECK(bgzf_close(file) == 0);
    CHECK((file = bgzf_open(name, "r")) && bgzf_thread_pool(file, pool, WINDOW) == 0);
    for (int i = 0; i < BLOCKS; i++) {
      fill(expected, first + i);
      CHECK(bgzf_read(file, block, sizeof block) == sizeof block && memcmp(block, expected, sizeof block) == 0);
    }
    CHECK(bgzf_read(file, block, sizeof block) == 0 && bgzf_close(file) == 0);
  }
  return NULL;
}

int main(void) {
  CHECK((pool = hts_tpool_init(THREADS)));
  in_threads(run_jobs);
  in_threads(copy_files);
  hts_tpool_destroy(pool);
}
