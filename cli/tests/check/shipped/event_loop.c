// A library that is built without atomfix. `loop_run` calls a handler and `loop_wait` polls; `table_find` only compares.
#include <poll.h>

void loop_run(void (*handler)(void)) { handler(); }
void loop_wait(void) { poll(0, 0, 1); }
int table_find(int (*compare)(int, int)) { return compare(1, 2); }
