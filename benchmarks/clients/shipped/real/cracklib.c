/* Each thread checks a password of its own, and must get the verdict that one thread got. */
#include <crack.h>

#include "rounds.h"

static const char *const passwords[THREADS] = {"elephant1", "x7#Kq9!vTz", "retupmoc", "Mountain"};
static const char *expected[THREADS];

static const char *verdict(long thread) { return FascistCheckUser(passwords[thread], NULL, "user", "A User"); }

static void check_password(long thread) { CHECK(verdict(thread) == expected[thread]); }

int main(void) {
  for (long i = 0; i < THREADS; i++) expected[i] = verdict(i);
  CHECK(expected[0] && !expected[1]);
  repeat(check_password, 20);
}
