/* Threads share a pipeline and a pair of request and reply sockets, within the process. Every message must arrive whole and once,
   and every reply must belong to its request. */
#include <nng/nng.h>
#include <nng/protocol/pipeline0/pull.h>
#include <nng/protocol/pipeline0/push.h>
#include <nng/protocol/reqrep0/rep.h>
#include <nng/protocol/reqrep0/req.h>

#include "load.h"

enum { STEPS = 3000 };

static nng_socket push, pull, request, reply;
static _Atomic long sum;

static nng_msg *message(uint32_t number) {
  nng_msg *made;
  CHECK(nng_msg_alloc(&made, 0) == 0 && nng_msg_append_u32(made, number) == 0 && nng_msg_append_u32(made, ~number) == 0);
  return made;
}

static uint32_t number_of(nng_msg *received) {
  uint32_t number, inverse;
  CHECK(nng_msg_trim_u32(received, &number) == 0 && nng_msg_trim_u32(received, &inverse) == 0 && number == ~inverse);
  nng_msg_free(received);
  return number;
}

static void send_on(nng_ctx context, nng_aio *aio, uint32_t number) {
  nng_aio_set_msg(aio, message(number));
  nng_ctx_send(context, aio), nng_aio_wait(aio);
  CHECK(nng_aio_result(aio) == 0);
}

static uint32_t receive_on(nng_ctx context, nng_aio *aio) {
  nng_ctx_recv(context, aio), nng_aio_wait(aio);
  CHECK(nng_aio_result(aio) == 0);
  return number_of(nng_aio_get_msg(aio));
}

/* Even threads ask and push, odd ones answer and pull. */
static void *peer(void *number) {
  long self = (long)number;
  nng_aio *aio;
  nng_ctx context;
  nng_msg *pulled;
  CHECK(nng_aio_alloc(&aio, NULL, NULL) == 0 && nng_ctx_open(&context, self % 2 ? reply : request) == 0);
  for (uint32_t step = 0; step < STEPS; step++) {
    if (self % 2) send_on(context, aio, receive_on(context, aio) + 1);
    else send_on(context, aio, self * STEPS + step), CHECK(receive_on(context, aio) == self * STEPS + step + 1);
  }
  for (uint32_t step = 0; step < STEPS; step++) {
    if (self % 2) CHECK(nng_recvmsg(pull, &pulled, 0) == 0), sum += number_of(pulled);
    else CHECK(nng_sendmsg(push, message(step), 0) == 0);
  }
  return NULL;
}

int main(void) {
  CHECK(nng_push0_open(&push) == 0 && nng_pull0_open(&pull) == 0 && nng_req0_open(&request) == 0 && nng_rep0_open(&reply) == 0);
  CHECK(nng_listen(pull, "inproc://pipeline", NULL, 0) == 0 && nng_listen(reply, "inproc://service", NULL, 0) == 0);
  for (int i = 0; i < 2; i++) CHECK(nng_dial(push, "inproc://pipeline", NULL, 0) == 0 && nng_dial(request, "inproc://service", NULL, 0) == 0);
  in_threads(peer);
  CHECK(sum == (long)THREADS / 2 * STEPS * (STEPS - 1) / 2);
  /* Closing sockets has races of its own in this version. */
  _exit(0);
}
