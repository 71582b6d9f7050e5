/* Four small types. Each stands for one kind of miss or false alarm. */
#include <assert.h>
#include <pthread.h>
#include <stdlib.h>

/* `door_open` wakes one waiter of many, which a sequential order shows too. The door needs a wall, and a frame that is wider than it. */
struct wall;
static struct wall *wall_new(void) { return malloc(1); }
typedef struct { pthread_mutex_t mutex; pthread_cond_t opened; int *is_open; } door;
static void door_init(door *d, struct wall *wall, int width, int frame) {
    pthread_mutex_init(&d->mutex, NULL);
    if (wall && frame > width) d->is_open = calloc(1, sizeof(int));
}
static void door_open(door *d) {
    pthread_mutex_lock(&d->mutex);
    *d->is_open = 1;
    pthread_cond_signal(&d->opened);
    pthread_mutex_unlock(&d->mutex);
}
static void door_pass(door *d) {
    pthread_mutex_lock(&d->mutex);
    while (!*d->is_open) pthread_cond_wait(&d->opened, &d->mutex);
    pthread_mutex_unlock(&d->mutex);
}

/* It asserts that it has one writer at a time. */
typedef struct { _Atomic int writers; } lane;
static void enter(_Atomic int *writers) { assert(++*writers == 1); --*writers; }
static void lane_push(lane *l) { enter(&l->writers); }
static void lane_emplace(lane *l) { enter(&l->writers); }

/* `stock_peek` gives up whenever another call is under way. */
typedef struct { _Atomic int busy; } stock;
static void stock_buy(stock *s) { s->busy++, s->busy--; }
static void stock_sell(stock *s) { s->busy += 2, s->busy -= 2; }
static int stock_peek(stock *s) { return s->busy ? -1 : 0; }

/* Correct. Its worker calls `crew_drop` under the lock, and the header shows that helper. */
typedef struct { pthread_mutex_t mutex; pthread_t worker; int *job; } crew;
static void crew_drop(crew *c) { free(c->job), c->job = NULL; }
static void *work(void *own) {
    crew *c = own;
    pthread_mutex_lock(&c->mutex);
    if (c->job) ++*c->job;
    pthread_mutex_unlock(&c->mutex);
    return NULL;
}
static void crew_init(crew *c) {
    pthread_mutex_init(&c->mutex, NULL);
    c->job = calloc(1, sizeof(int));
    pthread_create(&c->worker, NULL, work, c);
}
static void crew_cancel(crew *c) {
    pthread_mutex_lock(&c->mutex);
    crew_drop(c);
    pthread_mutex_unlock(&c->mutex);
}
