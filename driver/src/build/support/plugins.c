// Linked into instrumented builds that call dlopen: opens the instrumented plugin in place of its original.
// The driver puts `plugins` in front: the paths of originals and their replacements in turn, and then a null.
#include <string.h>
#include <sys/stat.h>

void *__real_dlopen(const char *path, int flags);

__attribute__((visibility("hidden"))) void *__wrap_dlopen(const char *path, int flags) {
  struct stat wanted, original;
  // A name without a slash is found through the search path.
  if (!path || !strchr(path, '/') || stat(path, &wanted)) return __real_dlopen(path, flags);
  for (const char *const *plugin = plugins; *plugin; plugin += 2) {
    if (!stat(*plugin, &original) && original.st_dev == wanted.st_dev && original.st_ino == wanted.st_ino) path = plugin[1];
  }
  return __real_dlopen(path, flags);
}
