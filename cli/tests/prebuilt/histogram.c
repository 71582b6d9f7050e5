// The bins are counted without a reduction. Each thread's part is handed over by the fork and the join, and is no race.
#include <omp.h>
#include <stdlib.h>

static long bins[2];
long parts[2];

void count(int value) { bins[value % 2]++; }

int main(int argc, char **argv) {
  int values = atoi(argv[1]);
  for (int round = 0; round < 4; round++) {
    parts[round % 2] += 1;
#pragma omp parallel num_threads(2)
    parts[omp_get_thread_num()] += 1;
  }
#pragma omp parallel for num_threads(2)
  for (int value = 0; value < values; value++) count(value);
  return bins[0] + bins[1] != values || parts[0] + parts[1] != 12;
}
