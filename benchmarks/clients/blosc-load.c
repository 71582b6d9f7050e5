// blosc-load THREADS ROUNDS: compresses and restores 512 KiB in each round, with the library's pool of threads.
#include <blosc.h>
#include <stdlib.h>
#include <string.h>

enum { COUNT = 1 << 17 };
static unsigned values[COUNT], restored[COUNT];
static char packed[sizeof values + BLOSC_MAX_OVERHEAD];

int main(int argc, char **argv) {
    if (argc != 3) return 2;
    for (unsigned i = 0; i < COUNT; i++) values[i] = i * i >> 9;
    blosc_init();
    blosc_set_nthreads(atoi(argv[1]));
    blosc_set_blocksize(16384);
    for (int rounds = atoi(argv[2]); rounds > 0; rounds--) {
        values[rounds % COUNT]++;
        if (blosc_compress(5, BLOSC_SHUFFLE, sizeof *values, sizeof values, values, packed, sizeof packed) <= 0) return 1;
        if (blosc_decompress(packed, restored, sizeof restored) <= 0 || memcmp(values, restored, sizeof values)) return 1;
    }
    blosc_destroy();
}
