// A mutex and its guard, which compile faster than the standard ones.
#include <assert.h>
#include <pthread.h>

struct Mutex {
  pthread_mutex_t raw = PTHREAD_MUTEX_INITIALIZER;
};

struct Guard {
  explicit Guard(Mutex &mutex) : held(mutex) { pthread_mutex_lock(&held.raw); }
  ~Guard() { pthread_mutex_unlock(&held.raw); }
  Mutex &held;
};
