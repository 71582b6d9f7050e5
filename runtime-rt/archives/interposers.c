// What a program needs beside the lock runtime if it is linked by hand: each function of libc that has a stand-in is defined as that stand-in,
// which reaches the original as __atomfix_next_NAME. Both are jumps, so they pass on any arguments.
//
// build.rs defines ALL, and LIBRARY for the copy in shared libraries. No header is included, since they declare these names with other types.

void *dlsym(void *, const char *), *dlvsym(void *, const char *, const char *);

#define RTLD_DEFAULT ((void *)0)
#define RTLD_NEXT ((void *)-1)

#ifdef LIBRARY
// Only the library's own calls come here. They go on to what they would have reached: perhaps a hardened executable's function.
#define VISIBILITY "hidden"
#define FROM RTLD_DEFAULT
#define FIRST ".init_array.00000"
#else
#define VISIBILITY "default"
#define FROM RTLD_NEXT
#define FIRST ".preinit_array"
#endif

#define INDEX(name, is_optional) index_of_##name,
enum { ALL(INDEX) COUNT };

#define ROW(name, is_optional) {#name, is_optional},
static const struct {
  const char *name;
  _Bool is_optional;
} functions[] = {ALL(ROW)};

__attribute__((used)) static void *originals[COUNT];

// It keeps the registers, in which the arguments of the interrupted call are.
__attribute__((used, noinline, preserve_all)) static void look_up(int index) {
  // Before glibc 2.36 the next one is the oldest version, which waits for another kind of condition variable.
  _Bool has_versions = FROM == RTLD_NEXT && (index == index_of_pthread_cond_wait || index == index_of_pthread_cond_timedwait);
  originals[index] = has_versions ? dlvsym(FROM, functions[index].name, "GLIBC_2.3.2") : dlsym(FROM, functions[index].name);
}

// Weak, so that a program keeps a function of its own that has such a name.
#define DEFINE(name, is_optional)                                                                                        \
  __attribute__((naked, weak, visibility(VISIBILITY))) void name(void) { __asm__("jmp __atomfix_instead_of_" #name); }   \
  __attribute__((naked, visibility("hidden"))) void __atomfix_next_##name(void) {                                        \
    __asm__("cmpq $0, originals+8*%c0(%%rip); jne 1f; push %%rdi; mov %0, %%edi; call look_up; pop %%rdi\n"              \
            "1: jmp *originals+8*%c0(%%rip)" ::"i"(index_of_##name));                                                    \
  }
ALL(DEFINE)

// A later dlsym would free the text of dlerror, take the loader's lock, and be unsafe in a signal handler. One that fails would call the
// program's allocator before it is ready, so a function that glibc may lack is looked up when it is called.
static void look_up_all(void) {
  for (int index = 0; index < COUNT; index++)
    if (!functions[index].is_optional) look_up(index);
}
__attribute__((used, section(FIRST))) static void (*start)(void) = look_up_all;
