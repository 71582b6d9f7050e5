#define OPERATIONS 5
#include "../client.h"
#include "channel.h"

static channel *c;

static void set_up(void) {
  c = channel_new();
}

static long operate(long number) {
  switch (number) {
  case 0: return channel_send(c, 4);
  case 1: return channel_close(c);
  case 2: return channel_is_closed(c);
  case 3: return channel_length(c);
  case 4: return channel_swap_tag(c, 3);
  // Only the script runs the rest.
  default: return channel_receive(c);
  }
}

static long tear_down(void) {
  long state = channel_length(c) * 10 + channel_is_closed(c);
  channel_free(c);
  return state;
}

static void script(void) {
  set_up();
  pthread_t receiver = start(5);
  assert(channel_send(c, 1) == 0 && finish(receiver) == 1 && channel_is_closed(c) == 0);
  receiver = start(5);
  assert(channel_close(c) == 0 && finish(receiver) == -1);
  assert(channel_close(c) == -1 && channel_is_closed(c) == 1 && channel_send(c, 1) == -1);
  tear_down();
  set_up();
  assert(channel_send(c, 1) == 0 && channel_send(c, 2) == 0);
  pthread_t sender = start(0);
  assert(channel_close(c) == 0 && finish(sender) == -1 && channel_receive(c) == 1);
  tear_down();
}
