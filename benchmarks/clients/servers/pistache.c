/* Clients add to the same counters of pistache's example server while these are made, and read others. No update may be lost. */
#include "server.h"

enum { NAMES = 400, ROUNDS = 4 };

static pthread_barrier_t together;

static int ask(int connection, const char *path, int name) {
  char text[512] = "", *body;
  dprintf(connection, "%s/a-rather-long-name-%d HTTP/1.1\r\nConnection: keep-alive\r\n\r\n", path, name);
  for (int length = 0, more; !(body = strstr(text, "\r\n\r\n")) || !body[4]; length += more)
    CHECK((more = read(connection, text + length, sizeof text - 1 - length)) > 0);
  return atoi(body + 4);
}

static void *count(void *unused) {
  for (int name = 0; name < NAMES; name++) {
    int connection = dial(SOCK_STREAM, &server, sizeof server);
    pthread_barrier_wait(&together);
    for (int round = 0; round < ROUNDS; round++) CHECK(ask(connection, "POST /record", name) > round);
    CHECK(!name || ask(connection, "GET /value", name - 1) == THREADS * ROUNDS);
    setsockopt(connection, SOL_SOCKET, SO_LINGER, &(struct linger){1, 0}, sizeof(struct linger)), close(connection);
  }
  return unused;
}

int main(int count_of_words, char **words) {
  char port[8];
  sprintf(port, "%d", choose_port());
  start((char *[]){words[1], port, "4", NULL}, SIGKILL);
  pthread_barrier_init(&together, NULL, THREADS);
  in_threads(count);
}
