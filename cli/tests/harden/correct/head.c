// What all idioms share. Each defines ID_step(role, round) and ID_result(), and is correct for every value of CHOICE.
// Two threads, of roles 0 and 1, take the same steps in the same order. No result depends on the schedule.
// In the short run role 0 never waits for role 1, so the roles may also run one after the other.
#include <assert.h>
#include <pthread.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define VARIANT(bit) (CHOICE >> (bit) & 1)

static pthread_mutex_t common = PTHREAD_MUTEX_INITIALIZER;
static int is_long;
static long rounds = 2;

static void enter(pthread_mutex_t *mutex) { if (pthread_mutex_lock(mutex)) abort(); }
static void leave(pthread_mutex_t *mutex) { if (pthread_mutex_unlock(mutex)) abort(); }
