/* Its names are some that generated code uses too. */
#include "routes.h"

static routes *x;

void set_up(void) { x = routes_new(); }

void thread_1(void) {
    const char *out = "/home";
    int result = routes_add(x, out);
    if (result == 0) return;
    routes_count(x);
}

void thread_2(void) {
    routes_add(x, "/home");
}

void after(void) { routes_count(x); }
