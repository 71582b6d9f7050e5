#include "lib.h"
#include <assert.h>
#include <semaphore.h>
#include <sys/socket.h>
#include <unistd.h>
static void closed(void *sem) { sem_post(sem); }
int main(void) {
    int ends[2];
    char got;
    sem_t gone;
    sem_init(&gone, 0, 0);
    socketpair(AF_UNIX, SOCK_STREAM, 0, ends);
    struct link *link = link_open(ends[0], closed, &gone);
    assert(link_send(link, 'a') && read(ends[1], &got, 1) == 1 && got == 'a');
    close(ends[1]);
    sem_wait(&gone);
    assert(!link_send(link, 'b'));
    link_destroy(link);
}
