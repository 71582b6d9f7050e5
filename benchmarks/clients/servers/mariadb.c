/* Starts MariaDB in an empty folder, on a Unix socket. sysbench fills a table, and runs transactions on it in four threads. */
#include <sys/stat.h>

#include "server.h"

static void sysbench(const char *step) {
  char command[256];
  sprintf(command, "sysbench oltp_read_write --mysql-socket=socket --table-size=%d --threads=%d --time=0 --events=%d %s >&2",
          SIZE(1000, 20000), THREADS, SIZE(200, 5000), step);
  CHECK(system(command) == 0);
}

int main(int count, char **words) {
  char *folder = malloc(strlen(getcwd(NULL, 0)) + 16);
  sprintf(folder, "--datadir=%s", getcwd(NULL, 0));
  CHECK(!mkdir("sbtest", 0755));
  pid_t mariadb = start((char *[]){words[1], "--no-defaults", folder, "--socket=socket", "--skip-networking", "--skip-grant-tables", "--user=root",
                                   "--innodb-log-file-size=16M", "--innodb-use-native-aio=0", NULL}, SIGKILL);
  close(dial(SOCK_STREAM, &(struct sockaddr_un){AF_UNIX, "socket"}, sizeof(struct sockaddr_un)));
  sysbench("prepare"), sysbench("run");
  stop(mariadb);
}
