/* Threads open and close sockets, and share a pipeline. Each message arrives once and unchanged, and an address is bound only once. */
#include <nn.h>
#include <pair.h>
#include <pipeline.h>
#include <stdatomic.h>

#include "load.h"

enum { SESSIONS = 700, ADDRESSES = 8, MESSAGES = 12000 };

static int push, pull;
static atomic_char seen[THREADS * MESSAGES];

static int pass(int from, int to, int message) {
  int received;
  CHECK(nn_send(from, &message, sizeof message, 0) == sizeof message && nn_recv(to, &received, sizeof received, 0) == sizeof received);
  return received;
}

static void *converse(void *number) {
  for (int session = 0; session < SESSIONS; session++) {
    int server = nn_socket(AF_SP, NN_PAIR), client = nn_socket(AF_SP, NN_PAIR), stamp = (long)number * SESSIONS + session;
    CHECK(server >= 0 && client >= 0 && server != client);
    /* They have only the first address in common. */
    for (int i = 0; i < ADDRESSES; i++) {
      char address[32];
      snprintf(address, sizeof address, "inproc://%ld/%d", (long)number, i);
      CHECK(nn_bind(server, address) >= 0);
      if (i == 0) CHECK(nn_bind(client, address) < 0 && nn_errno() == EADDRINUSE);
      snprintf(address, sizeof address, "inproc://%ld/%d", (long)number, -i);
      CHECK(nn_connect(client, address) >= 0);
    }
    CHECK(pass(client, server, stamp) == stamp && pass(server, client, -stamp) == -stamp);
    CHECK(nn_close(client) == 0 && nn_close(server) == 0);
  }
  return NULL;
}

static void *relay(void *number) {
  for (int i = 0; i < MESSAGES; i++) {
    unsigned received = pass(push, pull, (long)number * MESSAGES + i);
    CHECK(received < THREADS * MESSAGES && !seen[received]++);
  }
  return NULL;
}

int main(void) {
  CHECK((push = nn_socket(AF_SP, NN_PUSH)) >= 0 && (pull = nn_socket(AF_SP, NN_PULL)) >= 0);
  CHECK(nn_bind(pull, "inproc://pipeline") >= 0 && nn_connect(push, "inproc://pipeline") >= 0);
  in_threads(converse);
  in_threads(relay);
  CHECK(nn_close(push) == 0 && nn_close(pull) == 0);
}
