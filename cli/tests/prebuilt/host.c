// Loads the plugin of its last argument or of PLUGIN, and logs its start. With WITH_PIPE, each run takes the one byte of a pipe.
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

void *load(const char *, const char *);
static int (*next_id)(void);
static void *call(void *unused) { return (void *)(long)next_id(); }

int main(int argc, char **argv) {
  FILE *log = fopen("starts", "a");
  fputs("start\n", log), fclose(log);
  next_id = load(argc > 1 ? argv[argc - 1] : getenv("PLUGIN"), "next_id");
  int ends[2], has_pipe = getenv("WITH_PIPE") && !pipe(ends) && write(ends[1], "", 1);
  if (getenv("STARTS_COLD")) next_id();
  pthread_t other;
  pthread_create(&other, 0, call, 0);
  void *ids[2] = {call(0)};
  pthread_join(other, &ids[1]);
  return ids[0] == ids[1] || (has_pipe && read(ends[0], ends, 1) != 1);
}
