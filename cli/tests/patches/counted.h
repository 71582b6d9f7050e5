// A counted object, for users in C and C++.
#include <stdlib.h>
#ifdef __cplusplus
extern "C" {
#endif

struct object {
  int references;
};

static inline void retain(struct object *o) {
  o->references++;
}

static inline void release(struct object *o) {
  o->references--;
  if (o->references == 0)
    free(o);
}

#ifdef __cplusplus
}
#endif
