/* Threads of one context open, bind, connect and close short-lived sockets, and report to one collector.
   Every message must reach the socket that it was sent to, once. */
#include <zmq.h>

#include "load.h"

enum { STEPS = 1200 };

static void *context;

static void *open_socket(int type) {
  void *socket;
  /* Closed sockets give their slots back in the background. */
  while (!(socket = zmq_socket(context, type))) CHECK(zmq_errno() == EMFILE), usleep(100);
  return socket;
}

static void *worker(void *number) {
  void *report = open_socket(ZMQ_PUSH);
  CHECK(zmq_connect(report, "inproc://collector") == 0);
  for (long step = 0; step < STEPS; step++) {
    char address[64];
    long sent = (long)number * STEPS + step, received;
    snprintf(address, sizeof address, "inproc://%ld-%ld", step, (long)number);
    void *server = open_socket(ZMQ_PAIR), *client = open_socket(ZMQ_PAIR);
    CHECK(zmq_bind(server, address) == 0 && zmq_connect(client, address) == 0);
    CHECK(zmq_send(client, &sent, sizeof sent, 0) == sizeof sent && zmq_recv(server, &received, sizeof received, 0) == sizeof received);
    CHECK(received == sent && zmq_send(report, &sent, sizeof sent, 0) == sizeof sent);
    if (step % 2) CHECK(zmq_unbind(server, address) == 0);
    CHECK(zmq_close(client) == 0 && zmq_close(server) == 0);
  }
  CHECK(zmq_close(report) == 0);
  return NULL;
}

static void *collect(void *socket) {
  static char seen[THREADS * STEPS];
  for (long i = 0, number; i < THREADS * STEPS; i++)
    CHECK(zmq_recv(socket, &number, sizeof number, 0) == sizeof number && number >= 0 && number < THREADS * STEPS && !seen[number]++);
  CHECK(zmq_close(socket) == 0);
  return NULL;
}

int main(void) {
  pthread_t collector;
  context = zmq_ctx_new();
  /* Each socket has a descriptor, and a process may have as few as 1024. */
  CHECK(zmq_ctx_set(context, ZMQ_MAX_SOCKETS, 256) == 0);
  void *socket = open_socket(ZMQ_PULL);
  CHECK(zmq_bind(socket, "inproc://collector") == 0 && pthread_create(&collector, NULL, collect, socket) == 0);
  in_threads(worker);
  pthread_join(collector, NULL);
  CHECK(zmq_ctx_term(context) == 0);
}
