// Preloaded into a tool and its children: appends each file and variable that they use to a log, which `trace.rs` reads.
// It covers the functions that clang, LLVM, the linkers and Rust's standard library import.

#undef _FORTIFY_SOURCE
#define _GNU_SOURCE
#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <link.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

static void note(char kind, const char *name) {
  static int log = -1;
  static const char *path;
  if (!name || !*name || (!path && !(path = secure_getenv("ATOMFIX_TEST_TRACE")))) return;
  int error = errno;
  if (log < 0) log = syscall(SYS_openat, AT_FDCWD, path, O_WRONLY | O_APPEND | O_CLOEXEC);
  struct iovec parts[] = {{&kind, 1}, {(char *)name, strlen(name) + 1}};
  // Nothing must be stored on the word of an incomplete log.
  if (writev(log, parts, 2) != 1 + parts[1].iov_len) unlink(path);
  errno = error;
}

static int note_library(struct dl_phdr_info *library, size_t size, void *unused) {
  if (strchr(library->dlpi_name, '/')) note('x', library->dlpi_name);
  return 0;
}

__attribute__((constructor)) static void note_code(void) {
  char program[PATH_MAX] = "";
  if (readlink("/proc/self/exe", program, sizeof program - 1) > 0) note('x', program);
  dl_iterate_phdr(note_library, NULL);
}

#define NEXT(name) ({ static __typeof__(name) *next; next ?: (next = dlsym(RTLD_NEXT, #name)); })
// The copy hides from the compiler that libc declares the path as never null. Rust probes `statx` with a null one.
#define TRACED(result, name, kind, parameters, arguments) \
  result name parameters { const char *volatile copy = path; note(kind, copy); return NEXT(name) arguments; }
#define MODE ({ va_list rest; va_start(rest, flags); int mode = va_arg(rest, int); va_end(rest); mode; })
#define BY_FLAGS (flags & (O_TRUNC | O_EXCL) ? 'w' : flags & O_CREAT ? '!' : 'r')
#define BY_MODE (*mode == 'a' ? '!' : *mode)

TRACED(int, open, BY_FLAGS, (const char *path, int flags, ...), (path, flags, MODE))
TRACED(int, open64, BY_FLAGS, (const char *path, int flags, ...), (path, flags, MODE))
TRACED(FILE *, fopen, BY_MODE, (const char *path, const char *mode), (path, mode))
TRACED(FILE *, fopen64, BY_MODE, (const char *path, const char *mode), (path, mode))
TRACED(int, rename, 'w', (const char *from, const char *path), (from, path))
TRACED(int, access, 's', (const char *path, int mode), (path, mode))
TRACED(int, stat, 's', (const char *path, struct stat *out), (path, out))
TRACED(int, lstat, 's', (const char *path, struct stat *out), (path, out))
TRACED(int, stat64, 's', (const char *path, struct stat64 *out), (path, out))
TRACED(int, lstat64, 's', (const char *path, struct stat64 *out), (path, out))
TRACED(int, statx, 's', (int at, const char *path, int flags, unsigned mask, struct statx *out), (at, path, flags, mask, out))
TRACED(DIR *, opendir, 'd', (const char *path), (path))
TRACED(char *, realpath, 'p', (const char *path, char *out), (path, out))
TRACED(void *, dlopen, 'x', (const char *path, int flags), (path, flags))
TRACED(char *, getenv, 'e', (const char *path), (path))
TRACED(int, chdir, '!', (const char *path), (path))
TRACED(int, link, '!', (const char *from, const char *path), (from, path))
TRACED(int, symlink, '!', (const char *from, const char *path), (from, path))
