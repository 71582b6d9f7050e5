#include <glib.h>

#include "cases.h"

static GMutex mutex, other;
static GCond changed;
static int total, is_ready;

static void in_two_threads(GThreadFunc first, GThreadFunc second, void *data) {
  GThread *threads[] = {g_thread_new("first", first, data), g_thread_new("second", second, data)};
  for (int i = 0; i < 2; i++) g_thread_join(threads[i]);
}

static void add(void *job, void *unused) {
  g_mutex_lock(&mutex);
  int seen = total;
#ifndef FIXED
  g_mutex_unlock(&mutex);
  g_mutex_lock(&mutex);
#endif
  total = seen + *(int *)job;
  g_mutex_unlock(&mutex);
  g_free(job);
}

// The jobs of a pool split their critical section.
static void pool(void) {
  GThreadPool *workers = g_thread_pool_new(add, NULL, 2, TRUE, NULL);
  for (int i = 0; i < 3; i++) {
    int *job = g_new(int, 1);
    *job = 10;
    g_thread_pool_push(workers, job, NULL);
  }
  g_thread_pool_free(workers, FALSE, TRUE);
  assert(total == 30);
}

static void *produce(void *messages) {
  if (fixed) total = 7;
  g_async_queue_push(messages, &total);
  if (!fixed) total = 7;
  return NULL;
}

static void *consume(void *messages) {
  assert(*(int *)g_async_queue_pop(messages) == 7);
  return NULL;
}

// A message is filled in after it is sent.
static void queue(void) { in_two_threads(produce, consume, g_async_queue_new()); }

static void *await(void *unused) {
  g_mutex_lock(&mutex);
  while (!g_atomic_int_get(&is_ready)) g_cond_wait(&changed, &mutex);
  g_mutex_unlock(&mutex);
  return NULL;
}

static void *announce(void *unused) {
  if (fixed) g_mutex_lock(&mutex);
  g_atomic_int_set(&is_ready, 1);
  g_cond_signal(&changed);
  if (fixed) g_mutex_unlock(&mutex);
  return NULL;
}

// A condition is set without its mutex.
static void wakeup(void) { in_two_threads(await, announce, NULL); }

static void *nest(GMutex *outer, GMutex *inner) {
  g_mutex_lock(outer);
  g_mutex_lock(inner);
  total++;
  g_mutex_unlock(inner);
  g_mutex_unlock(outer);
  return NULL;
}

static void *forth(void *unused) { return nest(&mutex, &other); }
static void *back(void *unused) { return nest(&other, &mutex); }

// Two mutexes are taken in opposite orders.
static void order(void) { in_two_threads(forth, fixed ? forth : back, NULL); }

int main(int argc, char **argv) {
  CASE(pool);
  CASE(queue);
  CASE(wakeup);
  CASE(order);
  return 2;
}
