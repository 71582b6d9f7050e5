// What library_sleeps.c opens.
#include <poll.h>
void await_input(int descriptor) { poll(&(struct pollfd){descriptor, POLLIN, 0}, 1, -1); }
