/* Logs in while the file with the users is loaded again. Both files have the same users, in another order: a valid login must
   be accepted. As in the server, the login has a thread of its own, so no lock around `main` can stand in for a repair. */
#include <assert.h>
#include <pthread.h>
#include <stdio.h>

#include "authfile.h"

static void save(const char *path, const char *text) {
  FILE *file = fopen(path, "w");
  assert(file && fputs(text, file) >= 0 && fclose(file) == 0);
}

static void *reload(void *unused) {
  assert(authfile_load("users.new") == AUTHFILE_OK);
  return unused;
}

static void *log_in(void *unused) {
  assert(authfile_check("bob", "bread"));
  return unused;
}

int main(void) {
  save("users.old", "alice:apple\nbob:bread\n");
  save("users.new", "bob:bread\nalice:apple\n");
  assert(authfile_load("users.old") == AUTHFILE_OK);
  pthread_t reloader, worker;
  pthread_create(&reloader, NULL, reload, NULL);
  pthread_create(&worker, NULL, log_in, NULL);
  pthread_join(reloader, NULL);
  pthread_join(worker, NULL);
  return 0;
}
