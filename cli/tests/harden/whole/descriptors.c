/* A server keeps the record of a connection in a table by descriptor, and starts a thread for each. That is right: the kernel orders the
   `close` of a descriptor before the `accept` that returns it again. Clients that come "in-turn" also count their requests, without a lock. */
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

static struct connection { long state; } *connections[64];
static struct sockaddr_un address = {AF_UNIX};
static int counts;
long requests;

static void *serve(void *given) {
  int descriptor = (long)given;
  struct connection *own = connections[descriptor];
  long state = own->state;
  getppid();
  own->state = state + 1;
  if (counts) requests++;
  close(descriptor);
  return NULL;
}

static int connected(int listener, int *client) {
  *client = socket(AF_UNIX, SOCK_STREAM, 0);
  if (connect(*client, (void *)&address, sizeof address)) abort();
  return accept(listener, NULL, NULL);
}

int main(int count, char **words) {
  int listener = socket(AF_UNIX, SOCK_STREAM, 0), client;
  pthread_t threads[8];
  counts = !strcmp(words[1], "in-turn");
  sprintf(address.sun_path + 1, "descriptors-%d", getpid());
  if (bind(listener, (void *)&address, sizeof address) || listen(listener, 4)) abort();
  for (int i = 0; i < 64; i++) connections[i] = calloc(1, sizeof **connections);
  if (!counts) connected(listener, &client);
  for (int i = 0; i < 8; i++) {
    long descriptor = connected(listener, &client);
    pthread_create(&threads[i], NULL, serve, (void *)descriptor);
    while (fcntl(descriptor, F_GETFD) >= 0) usleep(100);
    close(client);
  }
  for (int i = 0; i < 8; i++) pthread_join(threads[i], NULL);
}
