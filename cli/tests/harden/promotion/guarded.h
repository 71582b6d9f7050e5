#include <pthread.h>

struct Step { virtual void apply(long *) = 0; };
Step *adder();
struct Cell { Step *step; long counts[2] = {}; pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER; void locked(), through_pointer(); };
struct alignas(64) Tally { bool is_summed; long count = 0, sum = 0; void add(); };
