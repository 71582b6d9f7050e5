// Each program has four bugs. Its argument names one, and -DFIXED corrects all.
#include <assert.h>
#include <string.h>

#ifdef FIXED
enum { fixed = 1 };
#else
enum { fixed = 0 };
#endif

#define CASE(name) \
  if (!strcmp(argv[1], #name)) return name(), 0
