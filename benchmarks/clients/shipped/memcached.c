/* Starts the server on a Unix socket. Clients then count, append, store, delete and reconnect on shared keys, and check every answer.
   At the end the counters and the server's statistics must agree with what the clients did. */
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "load.h"

#define CONNECTIONS SIZE(2, 20)
#define BATCHES SIZE(2, 10)
#define BATCH SIZE(3, 40)
#define STEPS (THREADS * CONNECTIONS * BATCHES * BATCH)
enum { KEYS = 8, OWN_KEYS = 64 };

struct connection {
  FILE *in, *out;
  char line[512];
};

static _Atomic long added, deleted;
static char is_stored[THREADS * OWN_KEYS], is_shared[KEYS];

static int open_connection(struct connection *c) {
  struct sockaddr_un address = {AF_UNIX, "socket"};
  int fd = socket(AF_UNIX, SOCK_STREAM, 0);
  if (connect(fd, (struct sockaddr *)&address, sizeof address)) return close(fd), 0;
  c->in = fdopen(fd, "r"), c->out = fdopen(dup(fd), "w");
  setvbuf(c->out, NULL, _IOFBF, 1 << 16);
  return 1;
}

static int answer_is(struct connection *c, const char *start) {
  CHECK(fgets(c->line, sizeof c->line, c->in));
  return strncmp(c->line, start, strlen(start)) == 0;
}

/* A value is one letter, repeated as often as that letter says. So a mixture of two shows. */
static int length_of(int letter) { return 1 + (letter - 'a') * 12; }

static void store(struct connection *c, const char *command, const char *key, int number, int letter) {
  fprintf(c->out, "%s %s%d 0 0 %d\r\n", command, key, number, length_of(letter));
  for (int i = 0; i < length_of(letter); i++) putc_unlocked(letter, c->out);
  fputs("\r\n", c->out);
}

static void expect_value(struct connection *c) {
  CHECK(answer_is(c, "VALUE ") && answer_is(c, ""));
  CHECK(strspn(c->line, (char[]){c->line[0], 0}) == length_of(c->line[0]) && strlen(c->line) == length_of(c->line[0]) + 2);
  CHECK(answer_is(c, "END"));
}

static void batch(struct connection *c, int client, unsigned *seed) {
  for (int i = 0; i < BATCH; i++) {
    int key = rand_r(seed) % KEYS, own = client * OWN_KEYS + rand_r(seed) % OWN_KEYS, letter = 'a' + rand_r(seed) % 26;
    is_stored[own] = 1, __atomic_store_n(&is_shared[key], 1, __ATOMIC_RELAXED);
    fputs("incr count 1\r\n", c->out);
    store(c, "set", "shared", key, letter);
    fprintf(c->out, "get shared%d\r\ntouch shared%d 0\r\n", key, key);
    store(c, "add", "token", key, letter);
    fprintf(c->out, "delete token%d\r\n", key);
    store(c, "set", "own", own, letter);
    fprintf(c->out, "gat 0 own%d\r\n", own);
  }
  fputs("append log 0 0 1\r\nx\r\n", c->out);
  fflush(c->out);
  for (int i = 0; i < BATCH; i++) {
    CHECK(answer_is(c, "") && atol(c->line) > 0);
    CHECK(answer_is(c, "STORED"));
    expect_value(c);
    CHECK(answer_is(c, "TOUCHED"));
    added += answer_is(c, "STORED");
    deleted += answer_is(c, "DELETED");
    CHECK(answer_is(c, "STORED"));
    expect_value(c);
  }
  CHECK(answer_is(c, "STORED"));
}

static void *client(void *number) {
  unsigned seed = (long)number;
  for (int i = 0; i < CONNECTIONS; i++) {
    struct connection c;
    CHECK(open_connection(&c));
    for (int j = 0; j < BATCHES; j++) batch(&c, (long)number, &seed);
    fclose(c.out), fclose(c.in);
  }
  return NULL;
}

static long statistic(struct connection *c, const char *name) {
  long value = -1;
  fputs("stats\r\n", c->out), fflush(c->out);
  while (!answer_is(c, "END"))
    if (strstr(c->line, name)) value = atol(strrchr(c->line, ' '));
  return value;
}

int main(int count, char **arguments) {
  pid_t server = fork();
  if (server == 0) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    execl(arguments[1], "memcached", "-u", "root", "-t", "4", "-m", "256", "-s", "socket", NULL);
    _exit(1);
  }
  struct connection c;
  while (!open_connection(&c)) CHECK(waitpid(server, NULL, WNOHANG) == 0), usleep(1000);
  fputs("set count 0 0 1\r\n0\r\nset log 0 0 0\r\n\r\n", c.out), fflush(c.out);
  CHECK(answer_is(&c, "STORED") && answer_is(&c, "STORED"));
  in_threads(client);

  fputs("incr count 0\r\nmg log s\r\n", c.out), fflush(c.out);
  CHECK(answer_is(&c, "") && atol(c.line) == STEPS);
  CHECK(answer_is(&c, "HD s") && atol(c.line + 4) == STEPS / BATCH);
  long items = 2 + added - deleted;
  for (int i = 0; i < sizeof is_stored; i++) items += is_stored[i] + (i < KEYS && is_shared[i]);
  CHECK(statistic(&c, " curr_items ") == items);
  CHECK(statistic(&c, " delete_hits ") == deleted);
  CHECK(statistic(&c, " cmd_set ") == 2 + 3 * STEPS + STEPS / BATCH);

  /* It looks for a signal only after an event. */
  kill(server, SIGTERM), open_connection(&c), await_end(server);
}
