#include "runner.h"
#include "../src/shelf.h"
int Trial::start(const char *name) {
    note(name);
    return !body();
}
