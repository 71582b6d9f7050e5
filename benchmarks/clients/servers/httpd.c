/* Starts Apache httpd with the event MPM on the loopback. Clients fetch a file, a rewritten address, an index and a missing page, over
   connections that last for one to eight requests. Each answer must be right, and the buffered log must have one line for each. */
#include <sys/stat.h>

#include "server.h"

#define CONNECTIONS SIZE(4, 600)

static const struct {
  const char *path, *body;
  int status;
} pages[] = {{"/page.txt", "a page\n", 200}, {"/old/page.txt", "a page\n", 200}, {"/", "an index\n", 200}, {"/none", "gone", 404}};

static _Atomic long requests;

static void write_file(const char *name, const char *text) {
  FILE *file = fopen(name, "w");
  CHECK(file && fputs(text, file) >= 0 && !fclose(file));
}

static void configure(void) {
  char *here = getcwd(NULL, 0);
  FILE *file = fopen("conf", "w");
  fprintf(file, "ServerRoot %s\nDocumentRoot %s/pages\nListen 127.0.0.1:%d\nUser #%d\nGroup #%d\n", here, here, choose_port(), getuid(), getgid());
  fputs("ServerName localhost\nPidFile pid\nDefaultRuntimeDir .\nErrorLog errors\nLogLevel crit\nTypesConfig types\n"
        "ServerLimit 1\nStartServers 1\nThreadsPerChild 8\nMaxRequestWorkers 8\nMinSpareThreads 1\nAsyncRequestWorkerFactor 100\n"
        "BufferedLogs On\nCustomLog log \"%h %t %>s %U\"\nErrorDocument 404 \"gone\"\nSetEnvIf Host localhost near\n"
        "Header set X-Near yes env=near\nRewriteEngine On\nRewriteRule ^/old/(.*) /$1\n<Location />\nRequire all granted\n</Location>\n", file);
  CHECK(!fclose(file) && !mkdir("pages", 0755));
  write_file("types", "text/plain txt\n"), write_file("pages/page.txt", "a page\n"), write_file("pages/index.html", "an index\n");
}

/* Returns 0 if the server has closed the connection without an answer. */
static int fetch(FILE *connection, int page, int is_last) {
  char line[256];
  int status, length = -1, is_near = 0;
  dprintf(fileno(connection), "GET %s HTTP/1.1\r\nHost: localhost\r\n%s\r\n", pages[page].path, is_last ? "Connection: close\r\n" : "");
  if (!fgets(line, sizeof line, connection)) return 0;
  CHECK(sscanf(line, "HTTP/1.1 %d", &status) == 1 && status == pages[page].status);
  while (CHECK(fgets(line, sizeof line, connection)), strcmp(line, "\r\n"))
    sscanf(line, "Content-Length: %d", &length), is_near |= !strcmp(line, "X-Near: yes\r\n");
  CHECK(length == strlen(pages[page].body) && fread(line, 1, length, connection) == length && !memcmp(line, pages[page].body, length));
  CHECK(is_near || status == 404);
  return requests++, 1;
}

static void *client(void *number) {
  unsigned seed = (long)number;
  for (int i = 0; i < CONNECTIONS; i++) {
    FILE *connection = fdopen(dial(SOCK_STREAM, &server, sizeof server), "r");
    /* While all its workers are busy, httpd closes connections that are idle after an answer. */
    int count = 1 + rand_r(&seed) % 8, answered = 0;
    while (answered < count && fetch(connection, rand_r(&seed) % 4, answered == count - 1)) answered++;
    CHECK(answered > 0);
    CHECK(getc(connection) == EOF && !fclose(connection));
  }
  return NULL;
}

int main(int count, char **words) {
  configure();
  /* Only SIGTERM makes it end its worker. */
  pid_t httpd = start((char *[]){words[1], "-d", ".", "-f", "conf", "-DNO_DETACH", NULL}, SIGTERM);
  signal(SIGPIPE, SIG_IGN), in_threads(client);
  stop(httpd);
  char line[256], path[256];
  FILE *log = fopen("log", "r"), *errors = fopen("errors", "r");
  /* Its own standard error is /dev/null by now. */
  while (fgets(line, sizeof line, errors)) fputs(line, stderr);
  for (int status; fgets(line, sizeof line, log); requests--) CHECK(sscanf(line, "127.0.0.1 [%*26c] %d %s", &status, path) == 2);
  CHECK(requests == 0);
}
