// What a plan adds to a program: switches and meters, and hooks behind tests. Locks 0 and 1 are precautions, with a known fault under
// KNOWN_FAULTS. Under LISTS_USES, lock 0 lists its uses.
#pragma once
#include "scopes.h"

void __atomfix_metered_acquire(void *lock, uint32_t mode, uint32_t label, void *frame);
void __atomfix_metered_scope_open(void *lock, uint32_t mode, uint32_t label, void *frame);
void __atomfix_touch(void *lock, void *address, uint32_t bytes, uint32_t writes);
void __atomfix_arrive(void *lock, unsigned char *known);

// In words: the default budget, the switches at 8, a line for each lock from 16, the live bits at 48, the needs at 56, and the known threads.
#ifndef LISTS_USES
#define LISTS_USES 0
#endif
#ifdef KNOWN_FAULTS
#define PRECAUTION(n) (1 | (LISTS_USES && n == 0) << 1 | (uint64_t)(64 + 40 * n) * 8 << 32)
#else
#define PRECAUTION(n) 1
#endif
__attribute__((aligned(64), visibility("hidden"))) uint64_t __atomfix_budget[64 + 2 * 40] = {
    1, UINT64_MAX - 1, [16] = PRECAUTION(0), [24] = PRECAUTION(1),
#ifdef ONLY_PRECAUTIONS
    // The other locks need nothing.
    [56] = 0x02020101,
#endif
};

static inline int is_on(int n) { return !__atomic_load_n((unsigned char *)&__atomfix_budget[8] + n, __ATOMIC_RELAXED); }

// How often it has paused, and whether it is pinned, from its line.
static inline uint32_t pauses(int n) { return (uint32_t)__atomic_load_n(&__atomfix_budget[16 + 8 * n + 7], __ATOMIC_RELAXED); }
static inline int is_pinned(int n) { return __atomic_load_n(&__atomfix_budget[16 + 8 * n + 7], __ATOMIC_RELAXED) >> 48 & 1; }

// A region of a precaution that lasts so long.
static inline void guarded(int n, int milliseconds) {
  FRAME;
  int held = is_on(n);
  if (held) __atomfix_metered_acquire(LOCK(n), X, 1, frame);
  if (milliseconds) doze(milliseconds);
  if (held) RELEASE(n, 1);
}

// Keeps a rival waiting briefly, in a region that `begin` and `end` make, until that has pinned a lock. On a busy machine a wait may miss the
// region, or last too long.
#define MEET(n, begin, rivals, argument, end)     \
  while (!is_pinned(n)) {                         \
    begin;                                        \
    struct rival *other = rival(rivals, argument); \
    doze(5);                                      \
    end;                                          \
    CHECK(passes(other));                         \
  }
