#include <pthread.h>
#include <unistd.h>
void sums_open(int); long sums_credit(const int *, int), sums_debit(const int *, int);
static void *book(void *arg) {
    int v[500], k = (int)(long)arg;
    for (int i = 0; i < 500; i++) v[i] = k;
    for (int i = 0; i < 10000; i++)
        if (sums_debit(v, 500) != -500 * k || sums_credit(v, 500) != 500 * k) _exit(1);
    return arg;
}
int main(void) {
    pthread_t t[4];
    sums_open(0);
    for (long i = 0; i < 4; i++) pthread_create(&t[i], 0, book, (void *)(i + 1));
    for (int i = 0; i < 4; i++) pthread_join(t[i], 0);
}
