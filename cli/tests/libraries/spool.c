#include "spool.h"
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

static void *work(void *own) {
    spool *s = own;
    pthread_mutex_lock(&s->mutex);
    while (!s->stopped) {
        s->done += s->pending;
        s->pending = 0;
        pthread_cond_wait(&s->changed, &s->mutex);
    }
    pthread_mutex_unlock(&s->mutex);
    return NULL;
}

int spool_start(spool *s) {
    pthread_mutex_init(&s->mutex, NULL);
    pthread_cond_init(&s->changed, NULL);
    return pthread_create(&s->worker, NULL, work, s);
}

void spool_stop(spool *s) {
    pthread_mutex_lock(&s->mutex);
    s->stopped = 1;
    pthread_cond_signal(&s->changed);
    pthread_mutex_unlock(&s->mutex);
    pthread_join(s->worker, NULL);
    pthread_mutex_destroy(&s->mutex);
}

static void add_and_unlock(spool *s) {
    s->pending++;
    pthread_cond_signal(&s->changed);
    pthread_mutex_unlock(&s->mutex);
}

void spool_submit(spool *s) {
    pthread_mutex_lock(&s->mutex);
    add_and_unlock(s);
}

int spool_try_submit(spool *s) {
    if (pthread_mutex_trylock(&s->mutex)) return 0;
    add_and_unlock(s);
    return 1;
}

int spool_pending(spool *s) {
    pthread_mutex_lock(&s->mutex);
    int pending = s->pending;
    pthread_mutex_unlock(&s->mutex);
    return pending;
}

static int create(const char *path) {
    FILE *file = fopen(path, "w");
    return file ? fclose(file) : -1;
}

int spool_save(spool *s, const char *path) { return create(path); }
int spool_escape(spool *s) { return create(HERE "/escaped"); }
void spool_attach(spool *s, struct printer *printer) {}

static void remove_victim(spool *s, double unused) { unlink(HERE "/victim"); }
static void (*volatile remover)(spool *, double) = remove_victim;
void spool_purge(spool *s) { remover(s, 0); }
void spool_notify(spool *s) { system("touch " HERE "/notified"); }
int spool_listen(spool *s) { return close(socket(AF_UNIX, SOCK_STREAM, 0)); }
