/* Starts Redis on a Unix socket, with threads for input and output, an append-only file, and lazy freeing. One thread keeps many
   connections busy, since Redis uses its threads only then. They count, store, and build and drop sets; each answer must be right,
   and so must the counters that several of its threads update. */
#include "server.h"

#define ROUNDS SIZE(12, 600)
/* A set of so many members is freed in the background. */
enum { CONNECTIONS = 32, MEMBERS = 140, ROUNDS_OF_A_SET = 4 };

static char line[256];
static long sent;

static const char *answer(FILE *connection) { return CHECK(fgets(line, sizeof line, connection)), line; }

static void ask(FILE *out, int client, int round) {
  sent += fprintf(out, "INCR count\r\nSET key%d %d\r\nGET key%d\r\n", client, round, client);
  if (round % ROUNDS_OF_A_SET == client % ROUNDS_OF_A_SET) {
    sent += fprintf(out, "SADD set%d", client);
    for (int member = 0; member < MEMBERS; member++) sent += fprintf(out, " m%d", member);
    sent += fprintf(out, "\r\nUNLINK set%d\r\n", client);
  }
  CHECK(!fflush(out));
}

static void hear(FILE *in, int client, int round) {
  CHECK(atoi(answer(in) + 1) > round * CONNECTIONS && !strcmp(answer(in), "+OK\r\n") && *answer(in) == '$' && atoi(answer(in)) == round);
  if (round % ROUNDS_OF_A_SET == client % ROUNDS_OF_A_SET) CHECK(atoi(answer(in) + 1) == MEMBERS && !strcmp(answer(in), ":1\r\n"));
}

static long statistic(FILE *in, FILE *out, const char *name) {
  char text[8192] = "";
  sent += fprintf(out, "INFO memory stats\r\n"), fflush(out);
  size_t length = atoi(answer(in) + 1) + 2;
  CHECK(length < sizeof text && fread(text, 1, length, in) == length && strstr(text, name));
  return atol(strstr(text, name) + strlen(name));
}

int main(int count, char **words) {
  pid_t redis = start((char *[]){words[1], "--port", "0", "--unixsocket", "socket", "--io-threads", "2", "--io-threads-do-reads", "yes", "--save", "",
                                 "--appendonly", "yes", "--auto-aof-rewrite-percentage", "0", "--logfile", "log", NULL}, SIGKILL);
  struct sockaddr_un address = {AF_UNIX, "socket"};
  FILE *in[CONNECTIONS], *out[CONNECTIONS];
  for (int i = 0; i < CONNECTIONS; i++) in[i] = fdopen(dial(SOCK_STREAM, &address, sizeof address), "r"), out[i] = fdopen(fileno(in[i]), "w");
  for (int round = 0; round < ROUNDS; round++) {
    for (int i = 0; i < CONNECTIONS; i++) ask(out[i], i, round);
    for (int i = 0; i < CONNECTIONS; i++) hear(in[i], i, round);
  }
  sent += fprintf(out[0], "INCRBY count 0\r\n"), fflush(out[0]);
  CHECK(atoi(answer(in[0]) + 1) == ROUNDS * CONNECTIONS);
  while (statistic(in[0], out[0], "lazyfreed_objects:") < ROUNDS * CONNECTIONS / ROUNDS_OF_A_SET) usleep(1000);
  CHECK(statistic(in[0], out[0], "lazyfree_pending_objects:") == 0);
  long received = statistic(in[0], out[0], "total_net_input_bytes:");
  CHECK(received == sent);
  stop(redis);
}
