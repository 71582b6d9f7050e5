// Defines the functions that ALL lists, for a hardened executable's shared libraries, and finds their originals.
// No header is included, since they declare these names with other types.

#define HIDDEN __attribute__((visibility("hidden")))
#define RTLD_NEXT ((void *)-1)
#define PAGE 4096
#define PROT_READ 1

// None has more arguments, or any that is not an integer or a pointer.
#define PARAMETERS long a, long b, long c, long d, long e, long f, long g
#define ARGUMENTS a, b, c, d, e, f, g
typedef long function(PARAMETERS);

function *dlsym(void *, const char *), *dlvsym(void *, const char *, const char *);
int mprotect(void *, unsigned long, int);

HIDDEN const _Bool __atomfix_calls_libraries = LIBRARIES;

#define INDEX(name) index_of_##name,
enum { ALL(INDEX) COUNT };

// Read-only once it is filled, like a global offset table under RELRO.
static _Alignas(PAGE) function *originals[COUNT ? PAGE / sizeof(function *) : 0];

// It keeps the registers, so that its callers need not save their arguments.
__attribute__((noinline, cold, preserve_most)) static function *look_up(const char *name, _Bool has_versions) {
  function *next = dlsym(RTLD_NEXT, name);
  // Before glibc 2.36 that is the oldest version, which for two functions waits for another kind of condition variable.
  return has_versions && next == dlvsym(RTLD_NEXT, name, "GLIBC_2.2.5") ? dlvsym(RTLD_NEXT, name, "GLIBC_2.3.2") : next;
}

#define find(name) look_up(name, !__builtin_strcmp(name, "pthread_cond_wait") || !__builtin_strcmp(name, "pthread_cond_timedwait"))

// A call that comes before the table is filled looks its function up by itself.
#define DEFINE(name)                                                           \
  HIDDEN function __atomfix_instead_of_##name;                                 \
  long name(PARAMETERS) { return __atomfix_instead_of_##name(ARGUMENTS); }     \
  HIDDEN long __atomfix_next_##name(PARAMETERS) {                              \
    function *next = originals[index_of_##name];                               \
    return (__builtin_expect(next != 0, 1) ? next : find(#name))(ARGUMENTS);   \
  }
ALL(DEFINE)

// Before any constructor: a later dlsym would free the text of dlerror, take the loader's lock, and be unsafe in a signal handler.
static void find_all(void) {
#define FIND(name) originals[index_of_##name] = find(#name);
  ALL(FIND)
  if (COUNT) mprotect(originals, PAGE, PROT_READ);
}
__attribute__((used, section(".preinit_array"))) static void (*start)(void) = find_all;
