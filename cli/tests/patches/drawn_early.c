// A sequence number is drawn in a helper, before the mutex under which it is sent.
// patch: Take m earlier in send_one
#include <assert.h>
#include <pthread.h>

static pthread_mutex_t m = PTHREAD_MUTEX_INITIALIZER;
static _Atomic int last;
static int sent[2], count;

static int draw(void) { return ++last; }

static void *send_one(void *p) {
  int number = draw();
  pthread_mutex_lock(&m);
  sent[count++] = number;
  pthread_mutex_unlock(&m);
  return p;
}

int main(void) {
  pthread_t t;
  pthread_create(&t, 0, send_one, 0);
  send_one(0);
  pthread_join(t, 0);
  assert(sent[0] == 1);
}
