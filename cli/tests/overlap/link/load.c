#include "lib.h"
#include <sys/socket.h>
#include <unistd.h>
int main(void) {
    for (int round = 0; round < 2000; round++) {
        int ends[2];
        socketpair(AF_UNIX, SOCK_STREAM, 0, ends);
        struct link *link = link_open(ends[0], 0, 0);
        for (int i = 0; link_send(link, 'a'); i++) if (i == 10) close(ends[1]);
        link_destroy(link);
    }
}
