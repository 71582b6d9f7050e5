// The hooks of object locks and reservations, and probes that tell whether another thread gets in.
#pragma once
#include "hooks.h"

#ifdef __cplusplus
extern "C" {
#endif
void __atomfix_scope_open(void *lock, uint32_t mode, uint32_t label, void *frame);
void __atomfix_scope_close(void *lock, uint32_t label, void *frame);
void __atomfix_scope_lock(void *lock, const volatile void *address, uint32_t mode);
void __atomfix_scope_pin(void *lock);
void __atomfix_scope_take(void *lock, void *mutex);
#ifdef __cplusplus
}
#endif

#define RESUMES 256u
#define OPEN(n, mode, label) __atomfix_scope_open(LOCK(n), mode, label, frame)
#define CLOSE(n, label) __atomfix_scope_close(LOCK(n), label, frame)
#define TOUCH(n, address, mode) __atomfix_scope_lock(LOCK(n), address, mode)
#define PIN(n) __atomfix_scope_pin(LOCK(n))
#define TAKE(n, mutex) __atomfix_scope_take(LOCK(n), mutex)

typedef struct {
  volatile long a, b;
} __attribute__((aligned(64))) object;

static inline void visit(void *address, uint32_t mode) {
  FRAME;
  OPEN(3, mode, 99);
  TOUCH(3, address, mode);
  CLOSE(3, 99);
}
static inline void reads(void *address) { visit(address, R); }
static inline void writes(void *address) { visit(address, X); }
static inline void locks(void *mutex) { CHECK(!pthread_mutex_lock((pthread_mutex_t *)mutex) && !pthread_mutex_unlock((pthread_mutex_t *)mutex)); }

// Another thread that does one of these.
struct rival {
  void (*action)(void *);
  void *argument;
  volatile int started, done;
};
static inline void *rival_body(void *argument) {
  struct rival *rival = (struct rival *)argument;
  raise_flag(&rival->started);
  rival->action(rival->argument);
  raise_flag(&rival->done);
  return 0;
}
static inline struct rival *rival(void (*action)(void *), void *argument) {
  struct rival *made = (struct rival *)calloc(1, sizeof *made);
  made->action = action;
  made->argument = argument;
  pthread_detach(start(rival_body, made));
  await(&made->started);
  return made;
}
static inline int passes(struct rival *rival) {
  for (int i = 0; i < 20000 && !rival->done; i++) doze(1);
  return rival->done;
}
static inline int is_kept_out(struct rival *rival) {
  doze(10);
  return !rival->done;
}
