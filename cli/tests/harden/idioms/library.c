// Ways in which C libraries lock; see idiom.h.
#include "idiom.h"

#ifndef HOST
void portable_lock(void *), portable_unlock(void *), portable_add(long *, long);
struct node { struct node *next; long key; };

// Global state.
static pthread_mutex_t free_mutex = PTHREAD_MUTEX_INITIALIZER;
static struct node *free_list;
void global_put(void) { struct node *node = NEW(struct node); LOCK(&free_mutex); node->next = free_list, free_list = node; UNLOCK(&free_mutex); }
void global_get(void) { FORGOTTEN(LOCK(&free_mutex);) struct node *node = free_list; free_list = node->next; FORGOTTEN(UNLOCK(&free_mutex);) free(node); }

// A reader of global state.
static pthread_mutex_t name_mutex = PTHREAD_MUTEX_INITIALIZER;
static char *name;
void reader_set(void) { LOCK(&name_mutex); if (name) *name = 0; free(name); name = strdup("atom"); UNLOCK(&name_mutex); }
long reader_length(void) { FORGOTTEN(LOCK(&name_mutex);) long length = name ? strlen(name) : 0; FORGOTTEN(UNLOCK(&name_mutex);) return length; }

// The only writer of global state, which lies behind a pointer, as its mutex does.
static pthread_mutex_t *state_mutex;
static struct state { long limit, next; } *state;
void *writer_start(void) { state_mutex = NEW(pthread_mutex_t), state = NEW(struct state); return 0; }
void writer_draw(void) { FORGOTTEN(LOCK(state_mutex);) state->next++; FORGOTTEN(UNLOCK(state_mutex);) }
long writer_drawn(void) { LOCK(state_mutex); long drawn = state->next; UNLOCK(state_mutex); return drawn; }

// A reference count under a global mutex.
static pthread_mutex_t count_mutex = PTHREAD_MUTEX_INITIALIZER;
struct counted { char *text; long references; };
void counted_retain(struct counted *one) { LOCK(&count_mutex); one->references++; UNLOCK(&count_mutex); }
void counted_release(struct counted *one) { FORGOTTEN(LOCK(&count_mutex);) one->references--; FORGOTTEN(UNLOCK(&count_mutex);) }

// A mutex that only some objects have. The others leave its pointer unset. The data lie behind a pointer too.
struct mutex { long kind; pthread_mutex_t inner; };
static void enter(struct mutex *mutex) { if (pthread_mutex_trylock(&mutex->inner)) LOCK(&mutex->inner); }
static void leave(struct mutex *mutex) { UNLOCK(&mutex->inner); }
struct table { long *slots; int is_shared; struct mutex *mutex; };
struct table *optional_new(long unset) {
    struct table *table = NEW(struct table);
    table->slots = calloc(2, sizeof(long)), table->is_shared = !unset, table->mutex = unset ? (struct mutex *)unset : NEW(struct mutex);
    return table;
}
long optional_up(struct table *t, long n) { if (t->is_shared) enter(t->mutex); long old = t->slots[n]++; if (t->is_shared) leave(t->mutex); return old; }
void optional_down(struct table *t, long n) { FORGOTTEN(if (t->is_shared) enter(t->mutex);) t->slots[n]--; FORGOTTEN(if (t->is_shared) leave(t->mutex);) }

// A wrapper that tries first.
struct tried { long total; struct mutex mutex; };
void trying_add(struct tried *one) { enter(&one->mutex); long seen = one->total; GAP(leave(&one->mutex); enter(&one->mutex);) one->total = seen + 1; leave(&one->mutex); }

// A function that builds one object and enters it in another.
struct parent { long children; pthread_mutex_t mutex; };
struct child { struct parent *parent; pthread_mutex_t mutex; };
struct child *family_open(struct parent *parent) {
    struct child *child = NEW(struct child);
    pthread_mutex_init(&child->mutex, 0), child->parent = parent;
    FORGOTTEN(LOCK(&parent->mutex);) parent->children++; FORGOTTEN(UNLOCK(&parent->mutex);)
    return child;
}
void family_close(struct child *child) {
    LOCK(&child->parent->mutex); child->parent->children--; UNLOCK(&child->parent->mutex);
    pthread_mutex_destroy(&child->mutex), free(child);
}

// The inner of two mutexes.
static pthread_mutex_t outer_mutex = PTHREAD_MUTEX_INITIALIZER;
struct statistics { long hits; pthread_mutex_t mutex; };
void nested_hit(struct statistics *s) { LOCK(&s->mutex); s->hits++; UNLOCK(&s->mutex); }
void nested_store(struct statistics *s) { LOCK(&outer_mutex); FORGOTTEN(LOCK(&s->mutex);) s->hits++; FORGOTTEN(UNLOCK(&s->mutex);) UNLOCK(&outer_mutex); }

// A field that only one function uses.
struct session { long serial, opened; pthread_mutex_t mutex; };
void stray_open(struct session *s) { LOCK(&s->mutex); s->opened++; UNLOCK(&s->mutex); }
void stray_serial(struct session *s) { FORGOTTEN(LOCK(&s->mutex);) s->serial++; FORGOTTEN(UNLOCK(&s->mutex);) }

// A container of another library.
struct wrapped { long tally; pthread_mutex_t mutex; };
void opaque_up(struct wrapped *w) { LOCK(&w->mutex); portable_add(&w->tally, 1); UNLOCK(&w->mutex); }
void opaque_down(struct wrapped *w) { FORGOTTEN(LOCK(&w->mutex);) portable_add(&w->tally, -1); FORGOTTEN(UNLOCK(&w->mutex);) }

// A mutex of another library.
struct ring { long length; long mutex[5]; };
void foreign_push(struct ring *r) { portable_lock(r->mutex); r->length++; portable_unlock(r->mutex); }
void foreign_pop(struct ring *r) { FORGOTTEN(portable_lock(r->mutex);) r->length--; FORGOTTEN(portable_unlock(r->mutex);) }

// A function that no test calls, and a lock that cannot be taken.
struct index { long entries; pthread_rwlock_t lock; };
void untested_add(struct index *i) { pthread_rwlock_wrlock(&i->lock); i->entries++; pthread_rwlock_unlock(&i->lock); }
void untested_drop(struct index *i) { FORGOTTEN(pthread_rwlock_wrlock(&i->lock);) i->entries--; FORGOTTEN(pthread_rwlock_unlock(&i->lock);) }

// A reader that unlocks halfway.
struct span { long from, to; pthread_rwlock_t lock; };
void shared_move(struct span *s) { pthread_rwlock_wrlock(&s->lock); s->from++, s->to++; pthread_rwlock_unlock(&s->lock); }
long shared_width(struct span *s) {
    pthread_rwlock_rdlock(&s->lock);
    long width = s->to;
    GAP(pthread_rwlock_unlock(&s->lock); pthread_rwlock_rdlock(&s->lock);)
    width -= s->from;
    pthread_rwlock_unlock(&s->lock);
    return width;
}

// A list whose removal only writes its head, in a function that a dispatcher also calls under the mutex.
struct link { struct link *before, *after; };
static pthread_mutex_t peers_mutex = PTHREAD_MUTEX_INITIALIZER;
static struct list { struct link *first; } peers;
static void insert(struct list *list, struct link *l) { if ((l->after = list->first)) l->after->before = l; l->before = 0, list->first = l; }
static void erase(struct list *list, struct link *l) { if (l->before) l->before->after = l->after; else list->first = l->after; if (l->after) l->after->before = l->before; }
static void disconnect(struct link *l) { FORGOTTEN(LOCK(&peers_mutex);) erase(&peers, l); FORGOTTEN(UNLOCK(&peers_mutex);) free(l); }
static void dispatch(struct link *ended) { if (ended) disconnect(ended); }
void *dispatched_connect(void) { struct link *l = NEW(struct link); LOCK(&peers_mutex); insert(&peers, l), dispatch(0); UNLOCK(&peers_mutex); return l; }
void dispatched_close(void *link) { dispatch(link); }
void dispatched_expire(void *link) { dispatch(link); }

// A store that is atomic, so that others may peek without the mutex.
static pthread_mutex_t ready_mutex = PTHREAD_MUTEX_INITIALIZER;
static long ready;
long peeked_count(void) { return __atomic_load_n(&ready, __ATOMIC_RELAXED); }
void peeked_post(void) { LOCK(&ready_mutex); __atomic_store_n(&ready, ready + 1, __ATOMIC_RELAXED); UNLOCK(&ready_mutex); }
void peeked_take(void) { FORGOTTEN(LOCK(&ready_mutex);) __atomic_store_n(&ready, ready - 1, __ATOMIC_RELAXED); FORGOTTEN(UNLOCK(&ready_mutex);) }

// The fields of a header that lies apart from its mutex.
struct header { long used, size; };
struct arena { struct header *header; pthread_mutex_t mutex; };
static long grow(struct arena *a, long by) { return a->header->used += by; }
void *apart_new(void) { struct arena *a = NEW(struct arena); a->header = NEW(struct header); return a; }
long apart_take(struct arena *a) { LOCK(&a->mutex); long used = grow(a, 1); UNLOCK(&a->mutex); return used; }
void apart_give(struct arena *a) { FORGOTTEN(LOCK(&a->mutex);) grow(a, -1); FORGOTTEN(UNLOCK(&a->mutex);) }

// No faults: a setting that several functions read, and a function that can take no lock because it calls `vfork`.
static pthread_mutex_t setting_mutex = PTHREAD_MUTEX_INITIALIZER;
static const char *prefix = "";
static long spawned;
static void count_child(void) { spawned++; }
void set_prefix(const char *text) { LOCK(&setting_mutex); prefix = text; UNLOCK(&setting_mutex); }
void log_child(void) { LOCK(&setting_mutex); puts(prefix), count_child(); UNLOCK(&setting_mutex); }
long prefix_length(void) { return prefix ? strlen(prefix) : 0; }
int has_prefix(const char *text) { return prefix && strstr(text, prefix); }
void spawn(void) { count_child(); if (vfork() == 0) _exit(0); }

// No fault: a field that is only filled in under the mutex.
struct proxy { const char *name; pthread_mutex_t mutex; };
struct proxy *proxy_copy(struct proxy *p) { LOCK(&p->mutex); struct proxy *copy = NEW(struct proxy); copy->name = p->name; UNLOCK(&p->mutex); return copy; }
long proxy_length(struct proxy *p) { return p->name ? strlen(p->name) : 0; }
#else
void *dispatched_connect(), dispatched_close(), dispatched_expire(), peeked_post(), peeked_take(), *apart_new(), apart_give();
long peeked_count(), apart_take();
void global_put(), global_get(), reader_set(), *writer_start(), writer_draw(), counted_retain(), counted_release(), *optional_new(), optional_down();
void trying_add(), *family_open(), family_close(), nested_hit(), nested_store(), stray_open(), stray_serial(), opaque_up(), opaque_down();
void foreign_push(), foreign_pop(), untested_add(), untested_drop(), shared_move();
long reader_length(), writer_drawn(), optional_up(), shared_width();
#define ZEROED calloc(1, 128)
#define WORD(n) ((long *)object)[n]
static void *after_private_tables(void) {
    for (long unset = -4100; unset < 4100; unset += 1023) optional_down(optional_new(unset), 0L);
    return optional_new(0L);
}

IDIOM(global, 0, (global_put(), global_get()), 1)
IDIOM(reader, 0, (reader_set(), CHECK(reader_length() == 4)), 1)
IDIOM(writer, writer_start(), writer_draw(), writer_drawn() == n)
IDIOM(counted, ZEROED, (counted_retain(object), counted_release(object)), WORD(1) == 0)
IDIOM(optional, after_private_tables(), (optional_up(object, 1L), optional_down(object, 1L)), optional_up(object, 1L) == 0)
IDIOM(trying, ZEROED, trying_add(object), WORD(0) == n)
IDIOM(family, ZEROED, family_close(family_open(object)), WORD(0) == 0)
IDIOM(nested, ZEROED, (nested_hit(object), nested_store(object)), WORD(0) == 2 * n)
IDIOM(stray, ZEROED, (stray_open(object), stray_serial(object)), WORD(0) == n)
IDIOM(opaque, ZEROED, (opaque_up(object), opaque_down(object)), WORD(0) == 0)
IDIOM(foreign, ZEROED, (foreign_push(object), foreign_pop(object)), WORD(0) == 0)
IDIOM(untested, ZEROED, (untested_add(object), loaded ? untested_drop(object) : (void)0), WORD(0) == (loaded ? 0 : n))
IDIOM(shared, ZEROED, (shared_move(object), CHECK(shared_width(object) == 0)), 1)
IDIOM(dispatched, 0, (dispatched_close(dispatched_connect()), dispatched_expire(dispatched_connect())), 1)
IDIOM(peeked, 0, (peeked_post(), peeked_take()), peeked_count() == 0)
IDIOM(apart, apart_new(), (apart_take(object), apart_give(object)), apart_take(object) == 1)
#endif
