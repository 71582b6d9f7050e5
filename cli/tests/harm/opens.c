/* Makes a program one that may open libraries, for which functions are interposed. */
#include <dlfcn.h>
void *open_library(const char *name) { return dlopen(name, RTLD_NOW); }
