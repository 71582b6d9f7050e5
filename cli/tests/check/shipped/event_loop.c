// A library that is built without atomfix. `loop_run` calls a handler and `loop_wait` polls, yields or sleeps; `table_find` only compares.
#include <poll.h>
#include <sched.h>
#include <unistd.h>

void loop_run(void (*handler)(void)) { handler(); }
void loop_wait(int how) { how == 0 ? poll(0, 0, 1) : how == 1 ? sched_yield() : usleep(1); }
int table_find(int (*compare)(int, int)) { return compare(1, 2); }
