// Appends what ThreadSanitizer finds to the file that ATOMFIX_RACES names, for all processes of a test. Each line has fields between tabs:
//
//   start                                    ThreadSanitizer is ready in a process
//   died                                     it has given a process up, which then exits with 0
//   thread                                   a process has created its first thread
//   race    VARIABLE                         two accesses follow, the later one first
//   access  THREAD WRITES ATOMIC             its frames follow, the innermost first
//   frame   FUNCTION FILE:LINE:COLUMN MODULE
//
// ThreadSanitizer holds its locks during a report, so this calls no function that it intercepts.

#include <fcntl.h>
#include <pthread.h>
#include <sanitizer/common_interface_defs.h>
#include <sanitizer/tsan_interface.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { FRAMES = 32 };

static char path[4096], text[1 << 18], names[1 << 15];
static size_t used;

// The test may change its environment.
__attribute__((no_builtin)) static void find_path(void) {
  const char *value = path[0] ? 0 : getenv("ATOMFIX_RACES");
  for (size_t n = 0; value && value[n] && n + 1 < sizeof path; n++)
    path[n] = value[n];
}

static void append(const char *bytes, size_t length) {
  find_path();
  long file = syscall(SYS_open, path, O_WRONLY | O_APPEND | O_CLOEXEC);
  syscall(SYS_write, file, bytes, length);
  syscall(SYS_close, file);
}

static void note_death(void) { append("died\n", 5); }

__attribute__((constructor(101))) static void note_start(void) {
  __sanitizer_set_death_callback(note_death);
  append("start\n", 6);
}

// Returns the address behind the string.
__attribute__((no_builtin)) static const char *put(const char *string) {
  for (; *string; string++)
    if (used + 1 < sizeof text)
      text[used++] = *string;
  return string + 1;
}

static void put_number(unsigned number) {
  if (number >= 10)
    put_number(number / 10);
  put((char[]){'0' + number % 10, 0});
}

__attribute__((no_builtin)) void __tsan_on_report(void *report) {
  const char *kind;
  int accesses, other, thread, writes, atomic;
  void *address, *stack[FRAMES];
  __tsan_get_report_data(report, &kind, &other, &other, &accesses, &other, &other, &other, &other, stack, FRAMES);
  if (accesses != 2)
    return;
  used = 0;
  for (int access = 0; access < accesses; access++) {
    for (int n = 0; n < FRAMES; n++)
      stack[n] = 0;
    __tsan_get_report_mop(report, access, &thread, &address, &other, &writes, &atomic, stack, FRAMES);
    if (access == 0) {
      __sanitizer_symbolize_global(address, "%g", names, sizeof names);
      put("race\t"), put(names);
    }
    put("\naccess\t"), put_number(thread), put("\t"), put_number(writes), put("\t"), put_number(atomic);
    for (int n = 0; n < FRAMES && stack[n]; n++) {
      // An address comes once for each function that is inlined there.
      if (n > 0 && stack[n] == stack[n - 1])
        continue;
      __sanitizer_symbolize_pc(stack[n], "\nframe\t%f\t%s:%l:%c\t%m", names, sizeof names - 1);
      for (const char *frame = names; *frame;)
        frame = put(frame);
    }
  }
  text[used++] = '\n';
  append(text, used);
}

int __interceptor_pthread_create(pthread_t *, const pthread_attr_t *, void *(*)(void *), void *);

// Weak, and linked before the runtime's own, so that a program may define it too.
__attribute__((weak)) int pthread_create(pthread_t *thread, const pthread_attr_t *attributes, void *(*start)(void *), void *argument) {
  static _Atomic _Bool is_noted;
  if (!is_noted)
    is_noted = 1, append("thread\n", 7);
  return __interceptor_pthread_create(thread, attributes, start, argument);
}
