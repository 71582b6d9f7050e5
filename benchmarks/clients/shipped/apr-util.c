/* Threads share a list of resources, a pool of workers and a region of relocatable memory. No resource or block is given out twice,
   and each task runs once unless it is canceled. */
#include <apr_general.h>
#include <apr_reslist.h>
#include <apr_rmm.h>
#include <apr_thread_pool.h>
#include <semaphore.h>
#include <stdatomic.h>

#include "load.h"

enum { LOANS = 60000, MOST_RESOURCES = 8, WAVES = 200, TASKS = 64, ROUNDS = 12000, BLOCKS = 4, REGION = 1 << 16 };

static apr_reslist_t *resources;
static apr_thread_pool_t *workers;
static apr_rmm_t *memory;
static atomic_int alive;

static apr_status_t construct(void **users, void *parameters, apr_pool_t *pool) {
  CHECK((*users = calloc(1, sizeof(atomic_int))) && ++alive <= MOST_RESOURCES);
  return APR_SUCCESS;
}

static apr_status_t destruct(void *users, void *parameters, apr_pool_t *pool) {
  CHECK(*(atomic_int *)users == 0 && alive-- > 0);
  free(users);
  return APR_SUCCESS;
}

static void *borrow(void *number) {
  for (int loan = 0; loan < LOANS; loan++) {
    void *resource;
    CHECK(apr_reslist_acquire(resources, &resource) == APR_SUCCESS);
    atomic_int *users = resource;
    CHECK(++*users == 1);
    apr_uint32_t lent = apr_reslist_acquired_count(resources);
    CHECK(lent >= 1 && lent <= THREADS && --*users == 0);
    CHECK((loan % 4 ? apr_reslist_release : apr_reslist_invalidate)(resources, resource) == APR_SUCCESS);
  }
  return NULL;
}

struct task {
  atomic_int runs;
  sem_t *done;
};

static void *run(apr_thread_t *thread, void *argument) {
  struct task *task = argument;
  CHECK(task && ++task->runs == 1 && sem_post(task->done) == 0);
  return NULL;
}

static void *submit(void *number) {
  sem_t done;
  char watchdog;
  CHECK(sem_init(&done, 0, 0) == 0);
  for (int wave = 0; wave < WAVES; wave++) {
    struct task tasks[TASKS];
    CHECK(apr_thread_pool_schedule(workers, run, NULL, apr_time_from_sec(3600), &watchdog) == APR_SUCCESS);
    for (int i = 0; i < TASKS; i++) {
      tasks[i] = (struct task){0, &done};
      if (i % 8) CHECK(apr_thread_pool_push(workers, run, &tasks[i], i % 4 * 64, NULL) == APR_SUCCESS);
      else CHECK(apr_thread_pool_schedule(workers, run, &tasks[i], 1, NULL) == APR_SUCCESS);
    }
    for (int i = 0; i < TASKS; i++) CHECK(sem_wait(&done) == 0);
    for (int i = 0; i < TASKS; i++) CHECK(tasks[i].runs == 1);
    CHECK(apr_thread_pool_tasks_cancel(workers, &watchdog) == APR_SUCCESS);
  }
  return NULL;
}

static void *allocate(void *number) {
  for (int round = 0; round < ROUNDS; round++) {
    apr_rmm_off_t blocks[BLOCKS];
    long stamp = ((long)number * ROUNDS + round) * BLOCKS;
    for (int i = 0; i < BLOCKS; i++) {
      CHECK((blocks[i] = (i % 2 ? apr_rmm_malloc : apr_rmm_calloc)(memory, 32 << i)));
      long *block = apr_rmm_addr_get(memory, blocks[i]);
      CHECK(i % 2 || *block == 0);
      *block = stamp + i;
    }
    for (int i = 0; i < BLOCKS; i++)
      CHECK(*(long *)apr_rmm_addr_get(memory, blocks[i]) == stamp + i && apr_rmm_free(memory, blocks[i]) == APR_SUCCESS);
  }
  return NULL;
}

int main(void) {
  apr_pool_t *pool;
  CHECK(apr_initialize() == APR_SUCCESS && apr_pool_create(&pool, NULL) == APR_SUCCESS);
  CHECK(apr_reslist_create(&resources, 2, 4, MOST_RESOURCES, 0, construct, destruct, NULL, pool) == APR_SUCCESS);
  in_threads(borrow);
  CHECK(apr_reslist_acquired_count(resources) == 0 && apr_reslist_destroy(resources) == APR_SUCCESS && alive == 0);

  CHECK(apr_thread_pool_create(&workers, 2, 2, pool) == APR_SUCCESS);
  in_threads(submit);
  CHECK(apr_thread_pool_tasks_count(workers) == 0 && apr_thread_pool_scheduled_tasks_count(workers) == 0);
  CHECK(apr_thread_pool_tasks_run_count(workers) == THREADS * WAVES * TASKS && apr_thread_pool_destroy(workers) == APR_SUCCESS);

  apr_anylock_t lock = {.type = apr_anylock_threadmutex};
  CHECK(apr_thread_mutex_create(&lock.lock.tm, APR_THREAD_MUTEX_DEFAULT, pool) == APR_SUCCESS);
  CHECK(apr_rmm_init(&memory, &lock, apr_palloc(pool, REGION), REGION, pool) == APR_SUCCESS);
  in_threads(allocate);
  CHECK(apr_rmm_malloc(memory, REGION - apr_rmm_overhead_get(1)));
  apr_terminate();
}
