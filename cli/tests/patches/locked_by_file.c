// The container has no lock, so this file has one for it, which `arrive` has forgotten.
#include <assert.h>
#include <pthread.h>
#include <stdlib.h>
#include "tally.h"

static struct tally *guests;
static pthread_mutex_t guests_lock = PTHREAD_MUTEX_INITIALIZER;

static int count_guests(void) {
  pthread_mutex_lock(&guests_lock);
  int count = tally_count(guests);
  pthread_mutex_unlock(&guests_lock);
  return count;
}

static void *arrive(void *p) {
  tally_add(guests);
  return p;
}

int main(void) {
  guests = calloc(1, sizeof *guests);
  pthread_t t[2];
  for (int i = 0; i < 2; i++)
    pthread_create(&t[i], 0, arrive, 0);
  int early = count_guests();
  for (int i = 0; i < 2; i++)
    pthread_join(t[i], 0);
  assert(early <= 2 && count_guests() == 2);
}
