#include "lib.h"
static void count(long *seen) { ++*seen; }
int main(void) {
    long first = 0, second = 0;
    struct bus *bus = bus_new();
    bus_listen(bus, count, &first);
    bus_post(bus, 1), bus_drain(bus);
    bus_listen(bus, count, &second);
    bus_post(bus, 1), bus_drain(bus);
    bus_free(bus);
    return first != 2 || second != 1;
}
