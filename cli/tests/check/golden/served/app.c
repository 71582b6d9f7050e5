// app CONFIG: a server that adds what its backend says to a total, and can lose an update. The file names the backend's socket.
#include <arpa/inet.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/un.h>
#include <unistd.h>

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct sockaddr_un backend = {AF_UNIX};
static int total;

static int amount(void) {
    int peer = socket(AF_UNIX, SOCK_STREAM, 0);
    char answer;
    if (connect(peer, (void *)&backend, sizeof backend) || write(peer, "?", 1) != 1 || read(peer, &answer, 1) != 1) exit(3);
    return close(peer), answer;
}

static void *serve(void *client) {
    for (char text[16]; read((long)client, text, 1) == 1;) {
        int more = amount() * atoi(getenv("FACTOR"));
        pthread_mutex_lock(&mutex);
        int before = total;
        pthread_mutex_unlock(&mutex);
        pthread_mutex_lock(&mutex);
        total = before + more;
        pthread_mutex_unlock(&mutex);
        send((long)client, text, sprintf(text, "%d", before + more), MSG_NOSIGNAL);
    }
    return close((long)client), NULL;
}

int main(int count, char **words) {
    FILE *config = fopen(words[1], "r");
    struct sockaddr_in port = {AF_INET, 0, {htonl(INADDR_LOOPBACK)}};
    int door = socket(AF_INET, SOCK_STREAM, 0);
    if (!config || fscanf(config, "%99s", backend.sun_path) != 1 || bind(door, (void *)&port, sizeof port)) return 2;
    listen(door, 8), getsockname(door, (void *)&port, &(socklen_t){sizeof port});
    printf("%d\n", ntohs(port.sin_port)), fflush(stdout);
    for (pthread_t thread;;) pthread_create(&thread, NULL, serve, (void *)(long)accept(door, NULL, NULL));
}
