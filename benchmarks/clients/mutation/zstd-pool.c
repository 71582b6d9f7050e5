/* Tests of zstd's thread pool: every job that was accepted runs exactly once. */
#include <stdatomic.h>
#include <string.h>

#include "pool.h"
#include "together.h"

static POOL_ctx *pool;
static atomic_int runs[2];

static void job(void *count) { ++*(atomic_int *)count; }
static void add_first(void) { POOL_add(pool, job, &runs[0]); }
static void add_second(void) { POOL_add(pool, job, &runs[1]); }
static void resize(void) { assert(POOL_resize(pool, 3) == 0); }

static void try_second(void) {
  if (!POOL_tryAdd(pool, job, &runs[1])) job(&runs[1]);
}

int main(int argc, char **argv) {
  pool = POOL_create(2, 1);
  if (!strcmp(argv[1], "add")) together(add_first, add_second);
  if (!strcmp(argv[1], "try")) together(add_first, try_second);
  if (!strcmp(argv[1], "resize")) together(add_first, resize), add_second();
  POOL_free(pool);
  assert(runs[0] == 1 && runs[1] == 1);
  return 0;
}
