/* A callback waits for a thread that posts. */
#include <pthread.h>
void *board_new(void), board_post(void *, void (*)(void *), void *), board_work(void *), board_work_one(void *);
static void nothing(void *b) {}
static void *posts(void *b) { return board_post(b, nothing, b), b; }
static void waits(void *b) {
    pthread_t other;
    pthread_create(&other, 0, posts, b), pthread_join(other, 0);
}
int main(void) {
    void *b = board_new();
    board_post(b, waits, b), board_work(b);
    board_post(b, waits, b), board_work_one(b);
}
