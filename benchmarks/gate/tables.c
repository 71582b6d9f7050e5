/* One thread that fills and searches a hash table with chains, and runs a sieve. */
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { BUCKETS = 4096, NUMBERS = 200000 };

struct entry {
  struct entry *next;
  unsigned key;
  long count;
};

static struct entry *buckets[BUCKETS];
static char composite[NUMBERS];

static long count_keys(unsigned seed) {
  long most = 0;
  for (int i = 0; i < 100000; i++) {
    unsigned key = (seed = seed * 1103515245 + 12345) >> 18;
    struct entry **place = &buckets[key % BUCKETS];
    while (*place && (*place)->key != key) place = &(*place)->next;
    if (!*place) (*place = calloc(1, sizeof **place))->key = key;
    if (++(*place)->count > most) most = (*place)->count;
  }
  for (int i = 0; i < BUCKETS; i++)
    for (struct entry *entry; (entry = buckets[i]); free(entry)) buckets[i] = entry->next;
  return most;
}

static long count_primes(void) {
  long primes = 0;
  memset(composite, 0, sizeof composite);
  for (long i = 2; i < NUMBERS; i++) {
    if (composite[i]) continue;
    primes++;
    for (long multiple = i * i; multiple < NUMBERS; multiple += i) composite[multiple] = 1;
  }
  return primes;
}

static void *idle(void *unused) { return unused; }

int main(void) {
  /* The race detector records nothing while all other threads are joined. With BESIDE, one is not. */
  pthread_t other;
  pthread_create(&other, NULL, idle, NULL);
#ifdef BESIDE
  pthread_detach(other);
#else
  pthread_join(other, NULL);
#endif
  long sum = 0;
  for (unsigned round = 0; round < 20; round++) sum += count_keys(round) + count_primes();
  printf("%ld\n", sum);
}
