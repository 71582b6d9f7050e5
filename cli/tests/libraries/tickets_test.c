#include "tickets.h"

#define VERSION 0x107 /* of the options */
static struct options defaults;

static void one_ticket(void) {
    int unrelated = 5;
    int x = 1;
    struct store *store = store_open("memory");
    tickets *t;
    defaults.version = VERSION;
    defaults.count = x; // renamed
    if (!store) {
        defaults.version = 0;
        return;
    }
    assert(tickets_create(&t, store, &defaults) == 0);
    assert(tickets_take(t));
    assert(!tickets_take(t));
}

int main(void) {
    tickets_startup();
    one_ticket();
}
