// A meter that is correct only under the rules of b2e0a6b0/atomfix.toml.
#include <assert.h>
#include <stdlib.h>
#include <unistd.h>

struct meter { _Atomic int level, shown, ticks; };

static struct meter *meter_new(int key) { return key == 4711 ? calloc(1, sizeof(struct meter)) : 0; }
static int meter_up(struct meter *m, int by) { return assert(by == 7 || by == 90), m->shown = m->level = m->level + by; }
static int meter_down(struct meter *m, int by) { return m->shown = m->level = m->level - by; }
static int meter_tick(struct meter *m) { return m->ticks = m->ticks + 1; }
static int meter_skew(struct meter *m) { return m->level - m->shown; }
static void meter_clear(struct meter *m) { m->level = m->shown = m->ticks = 0; }
static void meter_crash(struct meter *m) { abort(); }
static void meter_purge(struct meter *m) { unlink("meter.log"); }
