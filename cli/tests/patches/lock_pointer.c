// The struct points to a lock of the project's own type, which the test never takes.
// patch: +  (void)latch_lock(table->latch);\n   if (table->limit < wanted)
// not: +  pthread_mutex
#include <assert.h>
#include <pthread.h>

typedef struct {
  pthread_mutex_t raw;
} latch_lock_t;

int latch_lock(latch_lock_t *latch) { return pthread_mutex_lock(&latch->raw); }
int latch_unlock(latch_lock_t *latch) { return pthread_mutex_unlock(&latch->raw); }

struct table {
  int limit, rows;
  latch_lock_t *latch;
};

void add_row(struct table *table) {
  (void)latch_lock(table->latch);
  table->rows++;
  (void)latch_unlock(table->latch);
}

static void reserve(struct table *table, int wanted) {
  if (table->limit < wanted)
    table->limit = wanted;
}

static void *run(void *p) {
  reserve(p, 1);
  return p;
}

int main(void) {
  static latch_lock_t latch = {PTHREAD_MUTEX_INITIALIZER};
  static struct table table = {0, 0, &latch};
  pthread_t t;
  pthread_create(&t, 0, run, &table);
  reserve(&table, 2);
  pthread_join(t, 0);
  assert(table.limit == 2);
}
