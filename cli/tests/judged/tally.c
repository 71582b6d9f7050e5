#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#define LOCKED(work) (pthread_mutex_lock(&mutex), (work), pthread_mutex_unlock(&mutex))

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static int hits, tickets;
static char *text;
int last;

void tally_hit(void) { hits++; }
int tally_hits(void) { int own; LOCKED(own = hits); return own; }
int tally_take(void) { int own = tally_hits(); LOCKED(hits = 0); return own; }
int tally_ticket(void) { int own; LOCKED(own = tickets++); return own; }
void tally_sign(int who) { last = who; }

static char *name(void) { char *own; LOCKED(own = text); return own; }
void tally_rename(const char *to) { LOCKED((free(text), text = strdup(to))); }
int tally_length(void) { return strlen(name()); }
int tally_initial(void) { return *name(); }
long tally_number(void) { return strtol(name(), 0, 10); }
