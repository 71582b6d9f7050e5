#include <omp.h>

#include "cases.h"

// A loop lacks its reduction.
static void reduction(void) {
  int total = 0;
#ifdef FIXED
#pragma omp parallel for reduction(+ : total)
#else
#pragma omp parallel for
#endif
  for (int i = 0; i < 8; i++) total += i;
  assert(total == 28);
}

// A maximum is tested in one critical section and set in another.
static void critical(void) {
  int best = -1;
#pragma omp parallel for schedule(dynamic)
  for (int score = 0; score < 4; score++) {
    int is_better;
#pragma omp critical
    is_better = score > best;
#pragma omp critical
    if (fixed ? score > best : is_better) best = score;
  }
  assert(best == 3);
}

// A task does not depend on the one that makes its input.
static void tasks(void) {
  int input = 0, output = 0, other = 0;
  int *awaited = fixed ? &input : &other;
#pragma omp parallel
#pragma omp single
  {
#pragma omp task depend(out : input)
    input = 20;
#pragma omp task depend(in : awaited[0])
    output = input + 1;
  }
  assert(output == 21);
}

static void transfer(omp_lock_t *first, omp_lock_t *second, int *moves) {
  omp_set_lock(first);
  omp_set_lock(second);
  ++*moves;
  omp_unset_lock(second);
  omp_unset_lock(first);
}

// Two sections take two locks in opposite orders.
static void sections(void) {
  omp_lock_t locks[2];
  int moves = 0;
  for (int i = 0; i < 2; i++) omp_init_lock(&locks[i]);
#pragma omp parallel sections
  {
    transfer(&locks[0], &locks[1], &moves);
#pragma omp section
    transfer(&locks[!fixed], &locks[fixed], &moves);
  }
  assert(moves == 2);
}

int main(int argc, char **argv) {
  CASE(reduction);
  CASE(critical);
  CASE(tasks);
  CASE(sections);
  return 2;
}
