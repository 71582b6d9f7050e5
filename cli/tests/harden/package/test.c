#include <assert.h>
#include <pthread.h>

void book(void);
int free_seats(void);

static void *guest(void *unused) {
  book();
  return unused;
}

int main(void) {
  pthread_t other;
  pthread_create(&other, 0, guest, 0);
  book();
  pthread_join(other, 0);
  assert(free_seats() == 0);
}
