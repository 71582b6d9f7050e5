#include <stdlib.h>
struct label { unsigned serial; };
#ifdef FIXED
_Atomic
#endif
static unsigned serials;
struct label *label_new(void) {
    struct label *l = malloc(sizeof *l);
    l->serial = serials++;
    return l;
}
unsigned label_close(struct label *l) { unsigned serial = l->serial; free(l); return serial; }
