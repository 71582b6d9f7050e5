// Shifts of a range commute with each other, but a hash must not see half of one.
#include <assert.h>
#include <pthread.h>

struct range { _Atomic int low, high; };

void *range_shift(void *shared) {
  struct range *range = shared;
  range->low++;
  range->high++;
  return NULL;
}

int range_hash(struct range *range) { return range->high - range->low; }

int main(void) {
  struct range range = {0, 10};
  pthread_t threads[2];
  for (int i = 0; i < 2; i++) pthread_create(&threads[i], NULL, range_shift, &range);
  assert(range_hash(&range) == 10);
  for (int i = 0; i < 2; i++) pthread_join(threads[i], NULL);
}
