// A correct library. Its set-up fills in the logger's settings before the logger's lock exists. Each table has a lock of its own.
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
struct latch { int spins; pthread_spinlock_t spin; pthread_mutex_t mutex; };
struct latch *latch_new(int spins) {
    struct latch *l = calloc(1, sizeof *l);
    l->spins = spins, pthread_spin_init(&l->spin, 0), pthread_mutex_init(&l->mutex, NULL);
    return l;
}
int latch_take(struct latch *l) { return l->spins ? pthread_spin_lock(&l->spin) : pthread_mutex_lock(&l->mutex); }
int latch_drop(struct latch *l) { return l->spins ? pthread_spin_unlock(&l->spin) : pthread_mutex_unlock(&l->mutex); }

void log_pause(void), log_resume(void);
struct table *table_new(void); int table_get(struct table *, unsigned);
static struct table *muted;
static struct { char tag[32]; int level; } sinks[4];
static void append(char *to, const char *from) { while (*to) to++; while ((*to++ = *from++)) {} }
void log_setup(const char *tag) {
    muted = table_new();
    for (int i = 0; i < 4; i++) sinks[i].level = 1, append(sinks[i].tag, tag);
}
void log_extend(int sink, const char *more) {
    log_pause();
    append(sinks[sink].tag, more);
    log_resume();
}
static void say(const char *tag, const char *text) { fprintf(stderr, "%c: %s\n", tag[0], text); }
void log_line(const char *text) {
    log_pause();
    int i = text[0] & 3;
    say(sinks[i].tag, "checking");
    if (!table_get(muted, i)) say(sinks[i].tag, text);
    log_resume();
}

struct table { struct latch *latch; int cells[16]; };
struct table *table_new(void) { struct table *t = calloc(1, sizeof *t); t->latch = latch_new(1); return t; }
int table_get(struct table *t, unsigned at) {
    latch_take(t->latch);
    if (at >= 16) log_line("no such cell"), at = 0;
    int cell = t->cells[at];
    latch_drop(t->latch);
    return cell;
}
