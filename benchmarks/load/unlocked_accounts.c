// Two fields of an account change together, without a lock. Right: they agree, at the cost of a mutex in each account (-DFIXED).
#include "hot.h"

static struct account {
    _Alignas(64) long entries, odd;
    pthread_mutex_t mutex;
} accounts[64];

static void book(struct account *account) {
#ifdef FIXED
    pthread_mutex_lock(&account->mutex);
#endif
    long entries = account->entries;
    account->odd += entries % 2;
    account->entries = entries + 1;
#ifdef FIXED
    pthread_mutex_unlock(&account->mutex);
#endif
}

static void operation(int thread, unsigned random) { book(&accounts[rounds < 1000 ? 0 : random % 64]); }

static int is_right(long operations) {
    for (int n = 0; n < 64; n++)
        operations -= accounts[n].odd == accounts[n].entries / 2 ? accounts[n].entries : 0;
    return operations == 0;
}
