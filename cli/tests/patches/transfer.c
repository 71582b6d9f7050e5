// Two transfers lock the same two accounts in opposite roles.
// patch: +  if (&from->lock < &to->lock) {
#include <pthread.h>

static struct account {
  pthread_mutex_t lock;
  int balance;
} a = {PTHREAD_MUTEX_INITIALIZER, 1}, b = {PTHREAD_MUTEX_INITIALIZER, 1};

static void transfer(struct account *from, struct account *to) {
  pthread_mutex_lock(&from->lock);
  pthread_mutex_lock(&to->lock);
  from->balance--;
  to->balance++;
  pthread_mutex_unlock(&to->lock);
  pthread_mutex_unlock(&from->lock);
}

static void *back(void *p) {
  transfer(&b, &a);
  return p;
}

int main(void) {
  pthread_t t;
  pthread_create(&t, 0, back, 0);
  transfer(&a, &b);
  pthread_join(t, 0);
}
