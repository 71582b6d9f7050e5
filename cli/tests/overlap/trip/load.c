#include <pthread.h>
void trip_begin(void), trip_advance(int); long trip_end(void);
static void *drive(void *arg) { for (int i = 0; i < 1000000; i++) trip_advance(1); return arg; }
int main(void) {
    pthread_t t[3];
    for (int i = 0; i < 3; i++) pthread_create(&t[i], 0, drive, 0);
    for (int i = 0; i < 1000000; i++) trip_begin(), trip_end();
    for (int i = 0; i < 3; i++) pthread_join(t[i], 0);
}
