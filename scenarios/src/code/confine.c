/* A second line of defense behind the call graph, for code without bitcode. Where the kernel can, the process changes files only below
   its working folder, starts no program, signals no other process and opens no socket. */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

/* The kernel's headers may be older than the kernel, or missing. */
enum { CREATE_RULESET = 444, ADD_RULE, RESTRICT_SELF };
enum { EXECUTE = 1, WRITE = 2, REMOVE_AND_MAKE = 0x1ff0, REFER = 0x2000, TRUNCATE = 0x4000, SCOPE_SIGNAL = 2 };

static void allow(int rules, const char *path, unsigned long long access) {
    struct __attribute__((packed)) { unsigned long long access; int file; } rule = {access, open(path, O_PATH)};
    syscall(ADD_RULE, rules, 1, &rule, 0);
    close(rule.file);
}

static void confine_files(void) {
    long version = syscall(CREATE_RULESET, NULL, 0, 1);
    unsigned long long writes = WRITE | (version >= 3 ? TRUNCATE : 0), changes = writes | REMOVE_AND_MAKE | (version >= 2 ? REFER : 0);
    unsigned long long handled[3] = {changes | EXECUTE, 0, version >= 6 ? SCOPE_SIGNAL : 0};
    int rules = (int)syscall(CREATE_RULESET, handled, sizeof handled, 0);
    if (rules < 0) return;
    allow(rules, ".", changes);
    allow(rules, "/dev/null", writes);
    syscall(RESTRICT_SELF, rules, 0);
    close(rules);
}

static void refuse_sockets(void) {
    struct { unsigned short code; unsigned char yes, no; unsigned operand; } code[] = {
        {0x20, 0, 0, 0},                /* load the number of the call */
        {0x15, 0, 1, SYS_socket},       /* if it is this one */
        {0x06, 0, 0, 0x50000 | EACCES}, /* fail */
        {0x06, 0, 0, 0x7fff0000},       /* else allow */
    };
    struct { unsigned short length; void *code; } program = {4, code};
    prctl(PR_SET_SECCOMP, 2, &program);
}

__attribute__((constructor(103))) static void confine(void) {
    const char *wish = getenv("ATOMFIX_API_CONFINE");
    if (!wish || strcmp(wish, "1") || prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0)) return;
    confine_files();
    refuse_sockets();
}
