// Linked into a hardened shared library: starts its private lock runtime, and routes the C++ library's waits through it.
#include <pthread.h>
#include <stdlib.h>

#pragma GCC visibility push(hidden)

void __atomfix_library_start(char **environment);
void __atomfix_library_stop(void);

static void start(int count, char **arguments, char **environment) {
  (void)count, (void)arguments;
  __atomfix_library_start(environment);
}

// Before all other constructors, and after all other destructors.
__attribute__((used, section(".init_array.00000"))) static void (*first)(int, char **, char **) = start;
__attribute__((used, section(".fini_array.00000"))) static void (*last)(void) = __atomfix_library_stop;

// In both C++ libraries, a unique_lock begins with the address of its mutex.
void __wrap__ZNSt18condition_variable4waitERSt11unique_lockISt5mutexE(pthread_cond_t *condition, pthread_mutex_t **lock) {
  if (pthread_cond_wait(condition, *lock)) abort();
}

void __wrap__ZNSt3__118condition_variable4waitERNS_11unique_lockINS_5mutexEEE(pthread_cond_t *condition, pthread_mutex_t **lock) {
  if (pthread_cond_wait(condition, *lock)) abort();
}

void __wrap__ZNSt3__15mutex4lockEv(pthread_mutex_t *mutex) {
  if (pthread_mutex_lock(mutex)) abort();
}

void __wrap__ZNSt3__15mutex6unlockEv(pthread_mutex_t *mutex) { pthread_mutex_unlock(mutex); }
