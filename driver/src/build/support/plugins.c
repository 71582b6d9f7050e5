// Opens the instrumented plugin in place of its original. A program exports this, for the prebuilt libraries that call dlopen.
// The driver puts VISIBILITY and `plugins` in front: the paths of originals and their replacements in turn, and then a null.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <string.h>
#include <sys/stat.h>

static const char *replacement(const char *path) {
  struct stat wanted, original;
  // A name without a slash is found through the search path.
  if (!path || !strchr(path, '/') || stat(path, &wanted)) return path;
  for (const char *const *plugin = plugins; *plugin; plugin += 2) {
    if (!stat(*plugin, &original) && original.st_dev == wanted.st_dev && original.st_ino == wanted.st_ino) path = plugin[1];
  }
  return path;
}

__attribute__((weak, visibility(VISIBILITY))) void *dlopen(const char *path, int flags) {
  void *(*next)(const char *, int) = dlsym(RTLD_NEXT, "dlopen");
  // The search path is that of the library which the call returns to.
  __attribute__((musttail)) return next(replacement(path), flags);
}
