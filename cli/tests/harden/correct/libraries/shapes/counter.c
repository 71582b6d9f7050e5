// A counter that may wrap around or be rounded. Callers take turns.
void ID_stamp(double *stamp, int step);
double ID_peek(void);

//--- library
#if CHOICE % 4 == 0
static unsigned char ID_count;
#elif CHOICE % 4 == 1
static short ID_count;
#elif CHOICE % 4 == 2
static long ID_count;
#else
static float ID_count;
#endif

void ID_stamp(double *stamp, int step) { *stamp = VARIANT(2) ? ID_count += step * SIZE : VARIANT(3) ? ID_count-- : ++ID_count; }

double ID_peek(void) { return ID_count; }

//--- test
void ID_test(void) {
    double one, other;
    ID_stamp(&one, 1), ID_stamp(&other, 2), MUST(one != other && ID_peek() != 0);
}

//--- client
static long ID_work(int worker) {
    long sum = 0;
    for (int round = 0; round < 20000; round++) {
        double stamp;
        pthread_mutex_lock(&client_mutex), ID_stamp(&stamp, 77), pthread_mutex_unlock(&client_mutex);
        sum += stamp;
    }
    return sum;
}

void ID_client(void) {
    long sum = together(THREADS, ID_work);
    printf("sum %ld, count %.0f\n", sum, ID_peek());
}
