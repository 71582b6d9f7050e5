// patch: -  cnd_signal(&c);\n+  cnd_broadcast(&c);
#include <threads.h>
static mtx_t m;
static cnd_t c;
static int stop;
static int work(void *p) {
  mtx_lock(&m);
  while (!stop)
    cnd_wait(&c, &m);
  mtx_unlock(&m);
  return 0;
}
int main(void) {
  thrd_t one, other;
  mtx_init(&m, mtx_plain);
  cnd_init(&c);
  thrd_create(&one, work, 0);
  thrd_create(&other, work, 0);
  mtx_lock(&m);
  stop = 1;
  cnd_signal(&c);
  mtx_unlock(&m);
  thrd_join(one, 0);
  thrd_join(other, 0);
}
