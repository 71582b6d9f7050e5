/* A project's own way to lock, as -D chooses: a wrapper for the linker, a function with libc's name, or one with another. */
#include <pthread.h>
#include <threads.h>
#if defined(WRAPPED)
int __real_pthread_mutex_lock(pthread_mutex_t *);
int __wrap_pthread_mutex_lock(pthread_mutex_t *mutex) { return __real_pthread_mutex_lock(mutex); }
#elif defined(DEFINED)
int pthread_mutex_lock(pthread_mutex_t *mutex) { return mtx_lock((mtx_t *)mutex); }
#elif defined(PORTABLE)
int mtx_lock(mtx_t *mutex) { return pthread_mutex_lock((pthread_mutex_t *)mutex); }
#else
int checked_lock(pthread_mutex_t *mutex) { return pthread_mutex_lock(mutex); }
#endif
