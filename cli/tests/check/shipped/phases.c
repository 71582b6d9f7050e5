// Each thread of an OpenMP team writes its cell, waits at a barrier, and reads all cells. The program is correct.
#include <omp.h>
#include <stdlib.h>

static long cells[2], wrong;

int main(int count, char **words) {
    long rounds = count > 1 ? atol(words[1]) : 20;
#pragma omp parallel num_threads(2) reduction(+ : wrong)
    for (long round = 0; round < rounds; round++) {
        cells[omp_get_thread_num()] = round;
#pragma omp barrier
        wrong += cells[0] + cells[1] != 2 * round;
#pragma omp barrier
    }
    return wrong != 0;
}
