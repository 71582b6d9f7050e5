// Each shape is a function that gets a precaution of its own. `client.c` calls one from two threads.
#include <pthread.h>

#define OMITS_MUTEX(name, body)                                                                                                 \
    struct name##_object { pthread_mutex_t mutex; long count, sum; };                                                           \
    void name##_locked(struct name##_object *own) { pthread_mutex_lock(&own->mutex), own->count++, own->sum++, pthread_mutex_unlock(&own->mutex); } \
    long name(struct name##_object *own) { body; }

OMITS_MUTEX(writer, return own->sum += ++own->count)
OMITS_MUTEX(reader, return own->count ? own->sum / own->count : 0)

// It has no mutex to take, and so gets a lock by type.
struct by_type_object { pthread_rwlock_t guard; long count, sum; };
void by_type_locked(struct by_type_object *own) { pthread_rwlock_wrlock(&own->guard), own->count++, own->sum++, pthread_rwlock_unlock(&own->guard); }
long by_type(struct by_type_object *own) { return own->sum += ++own->count; }
