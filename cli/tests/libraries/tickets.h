/* No small argument makes a `tickets`: it needs the library to be started, a store, and options with a version. `tickets_take` is not atomic. */
#include <assert.h>
#include <stdlib.h>

struct store;
struct options { int version, count; };
typedef struct { _Atomic int left; } tickets;

static int started;
static void tickets_startup(void) { started = 1; }
static struct store *store_open(const char *kind) { return started && kind[0] == 'm' ? malloc(1) : NULL; }

static int tickets_create(tickets **made, struct store *store, const struct options *options) {
    if (!store || options->version != 0x107) return -1;
    *made = malloc(sizeof **made);
    (*made)->left = options->count;
    return 0;
}

static int tickets_take(tickets *t) { return t->left > 0 && (t->left--, 1); }
