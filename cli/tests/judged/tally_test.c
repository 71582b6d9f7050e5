#include <assert.h>
#include <pthread.h>

void tally_hit(void), tally_sign(int), tally_rename(const char *);
int tally_hits(void), tally_take(void), tally_ticket(void), tally_length(void), tally_initial(void);
long tally_number(void);

static void *visit(void *unused) {
  tally_hit();
#ifdef RACE
  tally_sign(1);
#endif
#ifdef NAME
  tally_rename("ab");
  assert(tally_length() == 2);
#endif
  return unused;
}

int main(void) {
  pthread_t other;
  tally_ticket();
  pthread_create(&other, 0, visit, 0);
  visit(0);
  pthread_join(other, 0);
  assert(tally_hits() == 2);
#ifdef NAME
  assert(tally_initial() == 'a' && tally_number() == 0);
#endif
#ifdef TAKE
  tally_take();
#endif
}
