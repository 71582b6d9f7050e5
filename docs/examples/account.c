// Two withdrawals can both pass the test and overdraw the account. Every access holds the mutex, so there is no data race.
#include <assert.h>
#include <pthread.h>

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static int balance = 100;

static void withdraw(int amount) {
  pthread_mutex_lock(&mutex);
  int covered = balance >= amount;
  pthread_mutex_unlock(&mutex);
  pthread_mutex_lock(&mutex);
  if (covered)
    balance -= amount;
  pthread_mutex_unlock(&mutex);
}

static void *customer(void *unused) {
  withdraw(70);
  return unused;
}

int main(void) {
  pthread_t thread;
  pthread_create(&thread, NULL, customer, NULL);
  withdraw(70);
  pthread_join(thread, NULL);
  assert(balance >= 0);
}
