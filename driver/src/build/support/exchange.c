// Preloaded under a test's script. A process of the program `files[0]` starts anew as `files[1]`, so no file has to be replaced.

#include <sys/stat.h>
#include <unistd.h>

__attribute__((constructor)) static void exchange(int count, char **arguments) {
  struct stat own, wanted;
  if (!stat("/proc/self/exe", &own) && !stat(files[0], &wanted) && own.st_dev == wanted.st_dev && own.st_ino == wanted.st_ino)
    execv(files[1], arguments), _exit(127);
}
