// A singleton whose lock is a spin lock or a mutex, as a field says. `add` lacks it. A flag is also set without any order.
#include <atomic>
#include <cassert>
#include <pthread.h>
#include <thread>

struct Lock {
  bool spins;
  pthread_spinlock_t spin;
  pthread_mutex_t mutex;
};

void acquire(Lock *lock) { lock->spins ? pthread_spin_lock(&lock->spin) : pthread_mutex_lock(&lock->mutex); }
void release(Lock *lock) { lock->spins ? pthread_spin_unlock(&lock->spin) : pthread_mutex_unlock(&lock->mutex); }

struct Counter {
  int count = 0;
  Lock lock = {false, 0, PTHREAD_MUTEX_INITIALIZER};
  ~Counter() {}

  static Counter *instance() {
    static Counter only;
    return &only;
  }

  void add() {
    count = count + 1;
  }

  int total() {
    acquire(&lock);
    int found = count;
    release(&lock);
    return found;
  }
};

static int note;
static std::atomic<bool> has_note;

int main() {
  std::thread other([] {
    Counter::instance()->add();
    note = 1;
    has_note.store(true, std::memory_order_relaxed);
  });
  Counter::instance()->add();
  int seen = has_note.load(std::memory_order_relaxed) ? note : 0;
  other.join();
  assert(Counter::instance()->total() == 2);
  return seen > 1;
}
