// What a plan of schema 3 adds to a program: switches and meters, and hooks behind tests. Locks 0 and 1 are precautions of data races.
#pragma once
#include "scopes.h"

void __atomfix_metered_acquire(void *lock, uint32_t mode, uint32_t label, void *frame);
void __atomfix_metered_release(void *lock, uint32_t label, void *frame);

// The default budget; then a line of switches, and a line for each lock, which begins with its weight.
#ifdef ONLY_PRECAUTIONS
// The live bits and the needs follow. The other locks need nothing.
__attribute__((aligned(64), visibility("hidden"))) uint64_t __atomfix_budget[8 * 8] = {2, UINT64_MAX - 1, [16] = 16, [24] = 16, [56] = 0x02020101};
#else
__attribute__((aligned(64), visibility("hidden"))) uint64_t __atomfix_budget[6 * 8] = {1, UINT64_MAX - 1, [16] = 16, [24] = 16};
#endif

static inline int is_on(int n) { return !__atomic_load_n((unsigned char *)&__atomfix_budget[8] + n, __ATOMIC_RELAXED); }

// How often it has paused, from its line.
static inline uint32_t pauses(int n) { return (uint32_t)__atomic_load_n(&__atomfix_budget[16 + 8 * n + 7], __ATOMIC_RELAXED); }

// A region of a precaution that lasts so long.
static inline void guarded(int n, int milliseconds) {
  FRAME;
  int held = is_on(n);
  if (held) __atomfix_metered_acquire(LOCK(n), X, 1, frame);
  if (milliseconds) doze(milliseconds);
  if (held) __atomfix_metered_release(LOCK(n), 1, frame);
}
