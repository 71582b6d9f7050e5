// The gated build of a library in a prebuilt host: runs its arguments with the gate preloaded.
// The driver puts `variables` in front: a name, a separator and an entry that goes first in that list, and so on up to a null.
#define _GNU_SOURCE
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

int main(int count, char **arguments) {
  for (const char *const *variable = variables; *variable; variable += 3) {
    char *list, *rest = getenv(*variable);
    if (asprintf(&list, rest && *rest ? "%s%s%s" : "%s", variable[2], variable[1], rest) < 0 || setenv(*variable, list, 1)) return 127;
  }
  if (count > 1) execvp(arguments[1], arguments + 1);
  return 127;
}
