#include "meter.h"

static void *add(void *meter) {
  struct caller caller = {1};
  meter_add(&caller, meter);
  return NULL;
}

int main(void) {
  struct owner owner = {PTHREAD_MUTEX_INITIALIZER};
  struct meter *meter = meter_new(&owner);
  pthread_t thread;
  pthread_create(&thread, NULL, add, meter);
  add(meter);
  pthread_join(thread, NULL);
  return meter->sum != 2;
}
