// meter_add lacks the mutex of the owner, which every meter has.
#include <pthread.h>
#include <stdlib.h>

struct caller { int id; };
struct owner { pthread_mutex_t mutex; };
struct meter { struct owner *owner; int sum; };

static inline struct meter *meter_new(struct owner *owner) {
  struct meter *meter = calloc(1, sizeof *meter);
  meter->owner = owner;
  return meter;
}

static inline void meter_add(struct caller *caller, struct meter *meter) {
  meter->sum += 1;
}

static inline int meter_is_owned(struct meter *meter) { return meter->owner != NULL; }
