// gmtime and localtime return the same buffer.
// patch: gmtime_r(&epoch, &calendar)
// patch: localtime_r(&later, &calendar)
// not: mutex
#include <assert.h>
#include <pthread.h>
#include <time.h>

static void *first_year(void *p) {
  time_t epoch = 0;
  assert(gmtime(&epoch)->tm_year == 70);
  return p;
}

int main(void) {
  pthread_t t;
  pthread_create(&t, 0, first_year, 0);
  time_t later = 1000000000;
  int year = localtime(&later)->tm_year;
  pthread_join(t, 0);
  return year != 101;
}
