#include "lib.h"
#include <pthread.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>
struct wire { int fd; };
struct link { pthread_mutex_t mutex; pthread_t reader; struct wire *wire; int up; long sent; void (*on_closed)(void *); void *arg; };
static void *read_replies(void *arg) {
    struct link *link = arg;
    char reply[64];
    while (read(link->wire->fd, reply, sizeof reply) > 0) {}
    pthread_mutex_lock(&link->mutex);
    close(link->wire->fd);
    free(link->wire);
    link->wire = NULL;
#ifndef FIXED
    pthread_mutex_unlock(&link->mutex);
    pthread_mutex_lock(&link->mutex);
#endif
    link->up = 0;
    pthread_mutex_unlock(&link->mutex);
    if (link->on_closed) link->on_closed(link->arg);
    return NULL;
}
struct link *link_open(int fd, void (*on_closed)(void *), void *arg) {
    struct link *link = calloc(1, sizeof *link);
    pthread_mutex_init(&link->mutex, NULL);
    link->wire = malloc(sizeof *link->wire);
    link->wire->fd = fd, link->up = 1, link->on_closed = on_closed, link->arg = arg;
    pthread_create(&link->reader, NULL, read_replies, link);
    return link;
}
static int is_up(struct link *link) {
    pthread_mutex_lock(&link->mutex);
    int up = link->up;
    pthread_mutex_unlock(&link->mutex);
    return up;
}
int link_send(struct link *link, char command) {
    if (!is_up(link)) return 0;
    pthread_mutex_lock(&link->mutex);
#ifdef FIXED
    if (link->wire)
#endif
    if (send(link->wire->fd, &command, 1, MSG_NOSIGNAL | MSG_DONTWAIT) == 1) link->sent++;
    pthread_mutex_unlock(&link->mutex);
    return 1;
}
void link_destroy(struct link *link) {
    pthread_join(link->reader, NULL);
    pthread_mutex_destroy(&link->mutex);
    free(link);
}
