// Correct. It creates files that must not exist yet, and removes them at its end, which an execution that is given up never reaches.
#include <assert.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>
static void *nothing(void *unused) { return unused; }
int main(void) {
  struct sockaddr name = {AF_UNIX, "made/socket"};
  assert(!mkdir("made", 0700) && open("made/draft", O_CREAT | O_EXCL, 0600) >= 0 && !rename("made/draft", "made/file"));
  assert(!bind(socket(AF_UNIX, SOCK_STREAM, 0), &name, sizeof name) && open("old", O_CREAT, 0600) >= 0);
  // The engine starts over when it needs more threads than it has prepared.
  for (int i = 0; i < 40; i++) {
    pthread_t t;
    pthread_create(&t, 0, nothing, 0);
    pthread_join(t, 0);
  }
  assert(!unlink("made/file") && !unlink("made/socket") && !rmdir("made"));
}
