/* Clients ask unbound for a name that stays and for one that comes and goes with its zone. It may ask no other server.
   The first name sorts before that zone, since 1.17.1 gives an added zone no parent and then misses the names after it. */
#include "server.h"

enum { CHANGES = 600, BATCHES = 500, BATCH = 32, NO_SUCH_NAME = 3 };

static void control(const char *command) {
  struct sockaddr_un address = {AF_UNIX, "control"};
  int connection = dial(SOCK_STREAM, &address, sizeof address);
  char answer[64];
  dprintf(connection, "UBCT1 %s\n", command);
  CHECK(read(connection, answer, sizeof answer) >= 2 && !strncmp(answer, "ok", 2) && !close(connection));
}

static void *work(void *number) {
  static const char queries[2][29] = {"\0\0\1\0\0\1\0\0\0\0\0\0\1a\3fix\4test\0\0\1\0\1", "\0\1\1\0\0\1\0\0\0\0\0\0\1b\3sub\4test\0\0\1\0\1"};
  for (int n = 0; !number && n < CHANGES; n++)
    control("local_zone sub.test. static"), control("local_data b.sub.test. A 10.0.0.2"), control("local_data_remove b.sub.test."),
        control("local_zone_remove sub.test.");
  for (int n = 0; number && n < BATCHES; n++) {
    int own = dial(SOCK_DGRAM, &server, sizeof server);
    for (int i = 0; i < BATCH; i++) CHECK(send(own, queries[i > 0], 28, 0) == 28);
    for (int i = 0; i < BATCH; i++) {
      char answer[512];
      int length = recv(own, answer, sizeof answer, 0);
      CHECK(length > 0 && (answer[7] ? answer[length - 1] == 1 + answer[1] : answer[1] && (answer[3] & 15) == NO_SUCH_NAME));
    }
    close(own);
  }
  return NULL;
}

int main(int count, char **words) {
  FILE *file = fopen("conf", "w");
  char *here = getcwd(NULL, 0);
  fprintf(file, "server:\ninterface: 127.0.0.1@%d\nnum-threads: 4\ndo-ip6: no\nchroot: \"\"\nusername: \"\"\npidfile: \"\"\n", choose_port());
  fprintf(file, "directory: \"%s\"\nuse-syslog: no\nmodule-config: iterator\nlocal-zone: . refuse\nlocal-zone: test. static\n", here);
  fprintf(file, "do-not-query-address: 0.0.0.0/0\noutgoing-interface: 127.0.0.1\n");
  fprintf(file, "remote-control:\ncontrol-enable: yes\ncontrol-interface: \"%s/control\"\n", here);
  fclose(file);
  start((char *[]){words[1], "-d", "-c", "conf", NULL}, SIGKILL);
  control("local_data a.fix.test. A 10.0.0.1");
  in_threads(work);
}
