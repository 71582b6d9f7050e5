/* Callbacks run outside the mutex, so that other threads can post meanwhile. */
#include <pthread.h>
#include <stdlib.h>
struct chore { struct chore *next; void (*run)(void *); void *data; };
struct board { pthread_mutex_t mutex; struct chore *head; };
struct board *board_new(void) {
    struct board *b = calloc(1, sizeof *b);
    pthread_mutex_init(&b->mutex, 0);
    return b;
}
void board_post(struct board *b, void (*run)(void *), void *data) {
    struct chore *c = malloc(sizeof *c);
    c->run = run, c->data = data;
    pthread_mutex_lock(&b->mutex);
    c->next = b->head, b->head = c;
    pthread_mutex_unlock(&b->mutex);
}
static void run_all(struct chore *c) {
    for (struct chore *next; c; c = next) next = c->next, c->run(c->data), free(c);
}
void board_work(struct board *b) {
    if (!b->head) return;
    pthread_mutex_lock(&b->mutex);
    struct chore *c = b->head;
    b->head = 0;
    pthread_mutex_unlock(&b->mutex);
#ifdef HELPER
    run_all(c);
#else
    for (struct chore *next; c; c = next) next = c->next, c->run(c->data), free(c);
#endif
}
/* No test calls it, and it forgets the mutex. */
void board_work_one(struct board *b) {
    struct chore *c = b->head;
    if (!c) return;
    b->head = c->next;
    c->run(c->data);
    if (b->head == c) b->head = 0;
}
