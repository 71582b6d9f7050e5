// A cursor that wraps around is advanced without a lock. Right: it ends where it should, at the cost of a compare-and-swap (-DFIXED).
#include "hot.h"

#define SIZE 7
static int cursor;

static void operation(int thread, unsigned random) {
#ifdef FIXED
    int old = __atomic_load_n(&cursor, __ATOMIC_RELAXED);
    while (!__atomic_compare_exchange_n(&cursor, &old, old + 1 == SIZE ? 0 : old + 1, 1, __ATOMIC_SEQ_CST, __ATOMIC_RELAXED)) {}
#else
    if (++cursor == SIZE)
        cursor = 0;
#endif
}

static int is_right(long operations) { return cursor == operations % SIZE; }
