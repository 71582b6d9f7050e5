/* Threads register, read and replace a shared record, and unregister. They reclaim records after a grace period or by a callback,
   at the end with workers of their own. No reader sees a reclaimed record, and each record is reclaimed once. */
#include <stdatomic.h>
#include <urcu.h>

#include "load.h"

enum { SESSIONS = 100000, READS = 20, BARRIER_EVERY = 4000, WORKERS = 8 };

struct record {
  struct rcu_head head;
  atomic_int reclaimed;
};

static struct record records[THREADS * (SESSIONS + WORKERS) + 1], *current = records;
static atomic_int used = 1;

static void reclaim(struct rcu_head *head) { CHECK(((struct record *)head)->reclaimed++ == 0); }

static struct record *replace(void) {
  struct record *fresh = &records[used++];
  return rcu_xchg_pointer(&current, fresh);
}

static void read_records(void) {
  for (int i = 0; i < READS; i++) {
    rcu_read_lock();
    struct record *seen = rcu_dereference(current);
    for (int look = 0; look < 50; look++) CHECK(!seen->reclaimed);
    rcu_read_unlock();
  }
}

static void *sessions(void *unused) {
  for (int i = 0; i < SESSIONS; i++) {
    rcu_register_thread();
    read_records();
    struct record *old = replace();
    if (i % 64 == 1) {
      synchronize_rcu();
      reclaim(&old->head);
    } else {
      call_rcu(&old->head, reclaim);
    }
    if (i % BARRIER_EVERY == BARRIER_EVERY - 1) {
      rcu_barrier();
      CHECK(old->reclaimed == 1);
    }
    rcu_unregister_thread();
  }
  return NULL;
}

static void *own_workers(void *unused) {
  rcu_register_thread();
  for (int i = 0; i < WORKERS; i++) {
    struct call_rcu_data *worker = create_call_rcu_data(0, -1);
    CHECK(worker);
    set_thread_call_rcu_data(worker);
    call_rcu(&replace()->head, reclaim);
    read_records();
    set_thread_call_rcu_data(NULL);
    call_rcu_data_free(worker);
  }
  rcu_unregister_thread();
  return NULL;
}

int main(void) {
  in_threads(sessions);
  in_threads(own_workers);
  rcu_barrier();
  for (int i = 0; i < used; i++) CHECK(records[i].reclaimed == (&records[i] != current));
}
