/* Confines a program with generated calls, whoever starts it, and before the constructors of its libraries. It works in a folder of its own,
   which is also its HOME and TMPDIR. Where the kernel can, it changes files only there, starts no other program, signals no other process
   and opens no socket. In atomfix's sandbox it may change any file, since those changes are dropped.

   API_FOLDER and API_IS_CONFINED are defined before this text. The C library is not initialized yet, so `getenv` does not work. */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#ifndef API_FOLDER
#define API_FOLDER "."
#define API_IS_CONFINED 0
#endif

/* The kernel's headers may be older than the kernel, or missing. */
enum { CREATE_RULESET = 444, ADD_RULE, RESTRICT_SELF, FCHMODAT2 = 452, SETXATTRAT = 463, REMOVEXATTRAT = 466 };
enum { EXECUTE = 1, WRITE = 2, REMOVE_AND_MAKE = 0x1ff0, REFER = 0x2000, TRUNCATE = 0x4000, SCOPE_SIGNAL = 2 };
enum { LOAD_NUMBER = 0x20, SKIP_UNLESS = 0x15, RETURN = 0x06, WITH_ERRNO = 0x50000, ALLOW = 0x7fff0000 };

/* By this, atomfix knows the program as one that it must not run outside the sandbox. */
__attribute__((section("atomfix_api"), used, retain)) static const char mark = 1;

/* Many functions log on the path of an error. These stand in for the C library's, and do nothing. */
#define SILENT(name) __attribute__((weak, visibility("default"))) void name(void) {}
SILENT(openlog) SILENT(syslog) SILENT(vsyslog) SILENT(__syslog_chk) SILENT(__vsyslog_chk)

/* Relative paths among the arguments begin here. */
static char first_folder[4096];

static char **entry(char **environment, const char *start) {
    while (*environment && strncmp(*environment, start, strlen(start))) environment++;
    return environment;
}

static const char *variable(char **environment, const char *start) {
    const char *found = *entry(environment, start);
    return found ? found + strlen(start) : NULL;
}

static void enter_own_folder(char **environment) {
    static char spare[] = "/tmp/atomfix-api-XXXXXX", home[4096 + 8] = "HOME=", temporary[4096 + 8] = "TMPDIR=";
    mkdir(API_FOLDER, 0777);
    if (chdir(API_FOLDER) && (!mkdtemp(spare) || chdir(spare))) _exit(2);
    mkdir("a", 0700); /* The first string of scenarios names a folder. */
    if (!getcwd(strchr(home, 0), 4096) || !getcwd(strchr(temporary, 0), 4096)) _exit(2);
    char **own_home = entry(environment, "HOME="), **own_temporary = entry(environment, "TMPDIR=");
    if (*own_home) *own_home = home;
    if (*own_temporary) *own_temporary = temporary;
}

static void allow(int rules, const char *path, unsigned long long access) {
    struct __attribute__((packed)) { unsigned long long access; int file; } rule = {access, path ? open(path, O_PATH) : -1};
    syscall(ADD_RULE, rules, 1, &rule, 0);
    close(rule.file);
}

/* The recorder's folder, which its setting begins with. */
static const char *recordings(char **environment) {
    static char folder[4096];
    const char *setting = variable(environment, "ATOMFIX_RECORD=");
    const char *end = setting ? strstr(setting, ":seed=") : NULL;
    if (!end || end - setting >= (long)sizeof folder - 4) return NULL;
    return strcat(strncat(folder, setting, end - setting), "/..");
}

static void confine_files(char **environment, int is_in_sandbox) {
    long version = syscall(CREATE_RULESET, NULL, 0, 1);
    unsigned long long writes = WRITE | (version >= 3 ? TRUNCATE : 0), changes = writes | REMOVE_AND_MAKE | (version >= 2 ? REFER : 0);
    unsigned long long handled[3] = {changes | EXECUTE, 0, version >= 6 ? SCOPE_SIGNAL : 0};
    int rules = (int)syscall(CREATE_RULESET, handled, sizeof handled, 0);
    if (rules < 0) return;
    allow(rules, is_in_sandbox ? "/" : ".", changes);
    allow(rules, recordings(environment), changes);
    allow(rules, variable(environment, "ATOMFIX_API_PAGE="), writes);
    allow(rules, "/dev/null", writes);
    /* The exec driver starts the program again. */
    allow(rules, "/proc/self/exe", EXECUTE);
    allow(rules, "/lib64/ld-linux-x86-64.so.2", EXECUTE);
    syscall(RESTRICT_SELF, rules, 0);
    close(rules);
}

/* Landlock does not cover the status of a file. So outside the sandbox, the calls that change it succeed without an effect. */
static void confine_calls(int is_in_sandbox) {
    static const unsigned of_status[] = {
        SYS_chmod,     SYS_fchmod,    SYS_fchmodat,    FCHMODAT2,        SYS_chown,        SYS_fchown,    SYS_lchown,
        SYS_fchownat,  SYS_utime,     SYS_utimes,      SYS_futimesat,    SYS_utimensat,    SYS_setxattr,  SYS_lsetxattr,
        SYS_fsetxattr, SETXATTRAT,    SYS_removexattr, SYS_lremovexattr, SYS_fremovexattr, REMOVEXATTRAT,
    };
    enum { CALLS = sizeof of_status / sizeof *of_status };
    struct instruction { unsigned short code; unsigned char yes, no; unsigned operand; } code[2 * CALLS + 4] = {
        {LOAD_NUMBER, 0, 0, 0},
        {SKIP_UNLESS, 0, 1, SYS_socket},
        {RETURN, 0, 0, WITH_ERRNO | EACCES},
    };
    struct { unsigned short length; void *code; } program = {3, code};
    for (int n = 0; n < CALLS && !is_in_sandbox; n++) {
        code[program.length++] = (struct instruction){SKIP_UNLESS, 0, 1, of_status[n]};
        code[program.length++] = (struct instruction){RETURN, 0, 0, WITH_ERRNO};
    }
    code[program.length++] = (struct instruction){RETURN, 0, 0, ALLOW};
    prctl(PR_SET_SECCOMP, 2, &program);
}

static void confine(int count, char **arguments, char **environment) {
    /* Whoever sets this has chosen the folder. */
    const char *wish = variable(environment, "ATOMFIX_API_CONFINE=");
    int is_in_sandbox = variable(environment, "ATOMFIX_IN_SANDBOX=") != NULL;
    if (!getcwd(first_folder, sizeof first_folder)) *first_folder = 0;
    if (!wish) enter_own_folder(environment);
    if (!(wish ? !strcmp(wish, "1") : API_IS_CONFINED) || prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0)) return;
    confine_files(environment, is_in_sandbox);
    confine_calls(is_in_sandbox);
}

__attribute__((section(".preinit_array"), used)) static void (*const confine_first)(int, char **, char **) = confine;
