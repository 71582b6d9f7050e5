#include "lib.h"
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
struct listener { void (*call)(long *); long *arg; };
struct bus { pthread_mutex_t mutex; pthread_cond_t changed; pthread_t worker; int pending, stopping, count; struct listener *listeners; };
#ifdef FIXED
static pthread_mutex_t list_mutex = PTHREAD_MUTEX_INITIALIZER;
#define LIST(verb) pthread_mutex_##verb(&list_mutex)
#else
#define LIST(verb)
#endif
void bus_listen(struct bus *self, void (*call)(long *), long *arg) {
    LIST(lock);
    struct listener *longer = malloc((self->count + 1) * sizeof *longer);
    if (self->count) memcpy(longer, self->listeners, self->count * sizeof *longer);
    longer[self->count] = (struct listener){call, arg};
    free(self->listeners);
    self->listeners = longer, self->count++;
    LIST(unlock);
}
static void deliver(struct bus *self) {
    LIST(lock);
    for (struct listener *at = self->listeners, *end = at + self->count; at != end; at++) at->call(at->arg);
    LIST(unlock);
}
static void *work(void *arg) {
    struct bus *self = arg;
    pthread_mutex_lock(&self->mutex);
    for (;;) {
        while (!self->pending && !self->stopping) pthread_cond_wait(&self->changed, &self->mutex);
        if (!self->pending) break;
        pthread_mutex_unlock(&self->mutex);
        deliver(self);
        pthread_mutex_lock(&self->mutex);
        if (!--self->pending) pthread_cond_broadcast(&self->changed);
    }
    pthread_mutex_unlock(&self->mutex);
    return NULL;
}
struct bus *bus_new(void) {
    struct bus *self = calloc(1, sizeof *self);
    pthread_mutex_init(&self->mutex, 0), pthread_cond_init(&self->changed, 0);
    pthread_create(&self->worker, 0, work, self);
    return self;
}
void bus_post(struct bus *self, int count) {
    pthread_mutex_lock(&self->mutex);
    self->pending += count;
    pthread_cond_broadcast(&self->changed);
    pthread_mutex_unlock(&self->mutex);
}
void bus_drain(struct bus *self) {
    pthread_mutex_lock(&self->mutex);
    while (self->pending) pthread_cond_wait(&self->changed, &self->mutex);
    pthread_mutex_unlock(&self->mutex);
}
void bus_free(struct bus *self) {
    pthread_mutex_lock(&self->mutex);
    self->stopping = 1;
    pthread_cond_broadcast(&self->changed);
    pthread_mutex_unlock(&self->mutex);
    pthread_join(self->worker, 0);
    free(self->listeners), free(self);
}
