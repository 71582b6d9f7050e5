#include <assert.h>
#include "part.h"

int main(void) {
    unsigned char bytes[2];
    int entry;
    assert(commonest("aab") == 2);
    assert(decode(bytes, "c0fe") == 2);
    assert(ticket() > 0);
    assert(deposit() > 0);
    assert(!look_up(&entry));
    assert(!look_up(&entry));
    assert(cursor_next(cursor_new()) > 0);
    assert(visit() > 0);
}
