// Each thread of an OpenMP team writes the same value, which is a harmless race, waits at a barrier, and reads it.
#include <stdlib.h>

static long current, wrong;

int main(int count, char **words) {
    long rounds = count > 1 ? atol(words[1]) : 20;
#pragma omp parallel num_threads(2) reduction(+ : wrong)
    for (long round = 0; round < rounds; round++) {
        current = round;
#pragma omp barrier
        wrong += current != round;
#pragma omp barrier
    }
    return wrong != 0;
}
