// A correct counter that prints each call, to show what a workload runs.
#include <stdio.h>
#include <stdlib.h>

struct tally { _Atomic int sum; };

static struct tally *tally_new(int key) { return key == 4711 ? calloc(1, sizeof(struct tally)) : 0; }
static int tally_add(struct tally *tally, int amount) { return dprintf(1, "add %d\n", amount), tally->sum += amount; }
static int tally_sum(struct tally *tally) { return dprintf(1, "sum\n"), tally->sum; }
static void tally_reset(struct tally *tally) { dprintf(1, "reset\n"), tally->sum = 0; }
static void tally_crash(struct tally *tally) { abort(); }
