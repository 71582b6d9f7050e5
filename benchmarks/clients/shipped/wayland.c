/* Threads share a connection to a server in a child process, each with its own event queue. Each request is answered once, in order,
   and in the thread that made it. */
#include <errno.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <wayland-client.h>
#include <wayland-server.h>

#include "load.h"

enum { WAVES = 400, REQUESTS = 32 };

static struct wl_display *display;
static _Thread_local long answered;

static void leave(struct wl_listener *listener, void *client) { _exit(0); }

static void serve(int socket) {
  struct wl_display *server = wl_display_create();
  struct wl_client *client;
  struct wl_listener end = {.notify = leave};
  CHECK(server && (client = wl_client_create(server, socket)));
  wl_client_add_destroy_listener(client, &end);
  wl_display_run(server);
  _exit(1);
}

static void done(void *stamp, struct wl_callback *callback, uint32_t serial) {
  CHECK((long)stamp == answered++);
  wl_callback_destroy(callback);
}

/* One turn of an event loop that does not wait for the server. */
static void look(struct wl_event_queue *queue) {
  while (wl_display_prepare_read_queue(display, queue) != 0) CHECK(wl_display_dispatch_queue_pending(display, queue) >= 0);
  CHECK(wl_display_flush(display) >= 0 || errno == EAGAIN);
  if (poll(&(struct pollfd){wl_display_get_fd(display), POLLIN}, 1, 0) > 0) CHECK(wl_display_read_events(display) == 0);
  else wl_display_cancel_read(display);
}

static void *request(void *number) {
  static const struct wl_callback_listener listener = {done};
  long asked = answered = (long)number * WAVES * REQUESTS;
  for (int wave = 0; wave < WAVES; wave++) {
    struct wl_event_queue *queue = wl_display_create_queue(display);
    struct wl_display *own = wl_proxy_create_wrapper(display);
    CHECK(queue && own);
    wl_proxy_set_queue((struct wl_proxy *)own, queue);
    for (int i = 0; i < REQUESTS; i++) {
      struct wl_callback *callback = wl_display_sync(own);
      CHECK(callback);
      if (i % 4 == 0) wl_callback_destroy(callback);
      else CHECK(wl_callback_add_listener(callback, &listener, (void *)asked++) == 0);
      if (i % 16 == 7) look(queue);
    }
    CHECK(wl_display_roundtrip_queue(display, queue) >= 0 && answered == asked && wl_display_get_error(display) == 0);
    wl_proxy_wrapper_destroy(own);
    wl_event_queue_destroy(queue);
  }
  return NULL;
}

int main(void) {
  int sockets[2], status;
  CHECK(socketpair(AF_UNIX, SOCK_STREAM, 0, sockets) == 0);
  pid_t server = fork();
  CHECK(server >= 0 && close(sockets[server ? 1 : 0]) == 0);
  if (server == 0) serve(sockets[1]);
  CHECK((display = wl_display_connect_to_fd(sockets[0])));
  in_threads(request);
  wl_display_disconnect(display);
  CHECK(waitpid(server, &status, 0) == server && status == 0);
}
