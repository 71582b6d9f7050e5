// The start of each process of the test, and its signals. A program that is started with an environment of its own gets this library too.
//
// The driver puts `lists` in front: the name of a variable, the entry that it needs for that, and so on up to a null.

static void after_fork_in_parent(void) { lineage.children++; }

static void after_fork_in_child(void) {
  if (lineage.length < sizeof lineage.steps) lineage.steps[lineage.length++] = lineage.children;
  lineage.children = 0;
}

__attribute__((constructor)) static void start(void) {
#define FIND(name) (void)NEXT(name)
  WRAPPED(FIND);
  int own = ask('S', getpid(), getpgrp(), &server, sizeof server);
  server.mode ? keep(own) : close(own);
  if (server.mode == RECORDING) pthread_atfork(NULL, after_fork_in_parent, after_fork_in_child);
  if (server.mode == JUDGING) confine();
  errno = 0;
}

int kill(pid_t process, int number) {
  if (number && !server.mode) close(ask('K', process ? process : -getpgrp(), number, &(char){0}, 1));
  return NEXT(kill)(process, number);
}

int killpg(pid_t group, int number) { return kill(-group, number); }

// Where the variable is, or the null at the end.
static char **find(char **variables, const char *name) {
  while (*variables && (strncmp(*variables, name, strlen(name)) || (*variables)[strlen(name)] != '=')) variables++;
  return variables;
}

static size_t count(char *const *variables) {
  size_t n = 0;
  while (variables && variables[n]) n++;
  return n;
}

// The bytes that `completed` needs.
static size_t room(char *const *old) {
  size_t size = count(old) * sizeof *old + sizeof lists;
  for (const char *const *list = lists; *list; list += 2) size += strlen(list[0]) + strlen(list[1]) + 3 + strlen((old ? *find((char **)old, *list) : 0) ?: "");
  return size;
}

static char *const *completed(char *const *old, char **new) {
  // The loader would complain of a library that it cannot read.
  if (access(control[2], R_OK)) return old;
  char *text = (char *)(new + count(old)) + sizeof lists;
  memset(new, 0, text - (char *)new), memcpy(new, old, count(old) * sizeof *old);
  for (const char *const *list = lists; *list; list += 2) {
    char **place = find(new, *list), *rest = *place ? *place + strlen(*list) + 1 : "";
    if (strstr(rest, list[1])) continue;
    *place = text;
    text = stpcpy(stpcpy(stpcpy(stpcpy(stpcpy(text, *list), "="), list[1]), *rest ? ":" : ""), rest) + 1;
  }
  return new;
}

// On the stack, since the caller may be the child of a `vfork`.
#define COMPLETED(old) completed(old, alloca(room(old)))

int execve(const char *path, char *const *words, char *const *variables) { return NEXT(execve)(path, words, COMPLETED(variables)); }
int execvpe(const char *name, char *const *words, char *const *variables) { return NEXT(execvpe)(name, words, COMPLETED(variables)); }
int fexecve(int file, char *const *words, char *const *variables) { return NEXT(fexecve)(file, words, COMPLETED(variables)); }
int execv(const char *path, char *const *words) { return execve(path, words, environ); }
int execvp(const char *name, char *const *words) { return execvpe(name, words, environ); }

#define SPAWN(name) \
  int name(pid_t *child, const char *path, const posix_spawn_file_actions_t *actions, const posix_spawnattr_t *attributes, char *const *words, \
           char *const *variables) { \
    return NEXT(name)(child, path, actions, attributes, words, COMPLETED(variables)); \
  }
SPAWN(posix_spawn)
SPAWN(posix_spawnp)

#define EXECL(name, start, variables) \
  int name(const char *path, const char *first, ...) { \
    va_list rest; \
    size_t length = 1; \
    for (va_start(rest, first); va_arg(rest, char *);) length++; \
    char *words[length + 1]; \
    va_end(rest), va_start(rest, first), words[0] = (char *)first; \
    for (size_t n = 1; n <= length; n++) words[n] = va_arg(rest, char *); \
    char *const *own = variables; \
    return va_end(rest), start(path, words, own); \
  }
EXECL(execl, execve, environ)
EXECL(execlp, execvpe, environ)
EXECL(execle, execve, va_arg(rest, char *const *))
