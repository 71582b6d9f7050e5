// Each shape is a function that omits an object's mutex, and so gets a precaution. Threads give it objects of their own, so its
// races are those of the code in the middle. `client.c` calls one from two threads.
#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <pthread.h>
#include <sstream>
#include <string>
#include <unistd.h>

#define SHAPE(name, ...)                                                                                    \
    struct name##_object { pthread_mutex_t mutex; long count; };                                            \
    extern "C" void name##_locked(name##_object *own) {                                                     \
        pthread_mutex_lock(&own->mutex), own->count++, pthread_mutex_unlock(&own->mutex);                   \
    }                                                                                                       \
    extern "C" long name(name##_object *own, long thread) {                                                 \
        long before = own->count;                                                                           \
        __VA_ARGS__;                                                                                        \
        return own->count = before + 1;                                                                     \
    }

extern "C" void bump(long *);
long total, slots[2];
static long chosen;
long *current = &chosen;
static std::atomic<long> turn;
static std::atomic<long *> passed;
static char text[32];
static std::ostream *lines = new std::ostringstream;
// Its length stays the same, or the race would crash.
static std::string word(5, 'x');

// With a data race.
SHAPE(counter, total++)
SHAPE(before_synchronizing, total++, turn++)
SHAPE(in_another_unit, bump(&total))
SHAPE(buffer, snprintf(text, sizeof text, "%ld", thread + before))
SHAPE(string, word.assign(5, 'a' + thread))
// One thread writes the value that is there, and the other reads.
SHAPE(unchanged_value, if (thread) total = before >> 62; else before += total)
// Unknown code may have ordered the threads, so the race cannot be proven.
SHAPE(between_unknown_calls, access("", F_OK), total++, access("", F_OK))
// A block of the heap that two threads write may have been freed in between, but a static variable has not.
SHAPE(static_behind_pointer, access("", F_OK), *current = thread, access("", F_OK))
SHAPE(stream, lines->flush())

// Without one.
SHAPE(separate_slots, slots[thread]++)
SHAPE(readers, before += total)
SHAPE(taking_turns, if (turn.load(std::memory_order_acquire) == thread) total++, turn.store(1 - thread, std::memory_order_release))
SHAPE(handed_over, long *block = new long(before); if (long *other = passed.exchange(block)) ++*other, delete other)
SHAPE(reused_block, long *block = (long *)malloc(2000); bump(block), free(block))
SHAPE(locals, long local[8] = {}; bump(local + before % 8); before += local[0])
