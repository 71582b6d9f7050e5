#include "lib.h"
static void count(long *seen) { ++*seen; }
int main(void) {
    for (int round = 0; round < 100; round++) {
        long first = 0, others = 0;
        struct bus *bus = bus_new();
        bus_listen(bus, count, &first);
        for (int i = 0; i < 1000; i++) bus_post(bus, 2), bus_listen(bus, count, &others);
        bus_drain(bus), bus_free(bus);
        if (first != 2000) return 1;
    }
}
