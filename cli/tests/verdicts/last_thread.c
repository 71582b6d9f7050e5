// Loops of the only thread, whose accesses and calls are no steps. The first argument chooses one, and only "toggles" is endless.
#include <string.h>
#include <unistd.h>

static _Atomic int count, flag;

int main(int arguments, char **names) {
  int ends[2];
  char zeros[20] = {0}, *name = names[arguments - 1];
  if (!strcmp(name, "counts"))
    for (; count < 20; count++) usleep(1);
  if (!strcmp(name, "reads") && !pipe(ends) && write(ends[1], zeros, sizeof zeros) > 0 && !close(ends[1]))
    while (read(ends[0], zeros, 1) == 1) usleep(1);
  if (!strcmp(name, "toggles"))
    for (flag = 1; !count; flag = 1) {
      flag = 0;
      usleep(1);
    }
}
