// Two threads make random changes, each to its own half of `tree`, and the constructor makes some too. Usage: app SEED WAY STEP.
// Every execution first demands the tree that `before.txt` lists. In the sandbox it then ends at STEP in that WAY.
#define _GNU_SOURCE
#include <assert.h>
#include <fcntl.h>
#include <ftw.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { CHANGES = 25 };
static char **words;
static _Atomic int steps;
static int journal;
static unsigned long sum;

__attribute__((constructor)) static void start(void) {
  journal = open("tree/journal", O_WRONLY | O_APPEND);
  write(journal, "start\n", 6);
}

static int add(const char *path, const struct stat *status, int kind, struct FTW *where) {
  char text[512] = "";
  int file = kind == FTW_F ? open(path, O_RDONLY) : -1, length = sprintf(text, "%s %o ", path, status->st_mode);
  if (file >= 0) read(file, text + length, 400), close(file);
  unsigned long hash = 5381;
  for (char *at = text; *at; at++) hash = hash * 33 ^ *at;
  return sum += hash, 0;
}

static void end_here(const char *way) {
  if (!strcmp(way, "abort")) abort();
  if (!strcmp(way, "exit")) _exit(3);
  if (!strcmp(way, "hang")) for (close(creat("hanging", 0644));;) __asm__ volatile("");
  if (!strcmp(way, "cut")) for (;;) steps++;
}

static void *change(void *half) {
  unsigned seed = atoi(words[1]) * 2 + *(char *)half;
  for (int n = 0; n < CHANGES; n++) {
    static const char *const names[] = {"old", "older", "new", "folder", "folder/inner", "folder/new", "empty", "empty/new"};
    char one[64], other[64];
    sprintf(one, "tree/%s/%s", (char *)half, names[rand_r(&seed) % 8]);
    sprintf(other, "tree/%s/%s", (char *)half, names[rand_r(&seed) % 8]);
    int file = -1;
    switch (rand_r(&seed) % 9) {
    case 0: write(file = open(one, O_WRONLY | O_CREAT | O_TRUNC, 0644), "written", 7); break;
    case 1: write(file = open(one, O_WRONLY | O_APPEND), "+", 1); break;
    case 2: remove(one); break;
    case 3: rename(one, other); break;
    case 4: mkdir(one, 0755); break;
    case 5: link(one, other); break;
    case 6: symlink("nowhere", one); break;
    case 7: chmod(one, 0750); break;
    case 8: truncate(one, 1), write(journal, "x", 1); break;
    }
    if (file >= 0) close(file);
    if (++steps == atoi(words[3]) && getenv("ATOMFIX_IN_SANDBOX")) end_here(words[2]);
  }
  return half;
}

int main(int count, char **arguments) {
  words = arguments;
  nftw("tree", add, 8, FTW_PHYS);
  if (count == 1) return printf("%lu\n", sum), 0;
  unsigned long expected = 0;
  fscanf(fopen("before.txt", "r"), "%lu", &expected);
  assert(sum == expected && "the tree is as before");
  pthread_t thread;
  pthread_create(&thread, 0, change, "a");
  change("b");
  pthread_join(thread, 0);
}
