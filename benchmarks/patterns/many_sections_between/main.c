// A check and its update have 48 short, locked calls between them.
// Right: the stock is never negative.
#include <assert.h>
#include <pthread.h>
#include <unistd.h>

static pthread_mutex_t stock_mutex = PTHREAD_MUTEX_INITIALIZER, log_mutex = PTHREAD_MUTEX_INITIALIZER;
static int stock = 1, entries;

#ifdef FIXED
static pthread_mutex_t fix = PTHREAD_MUTEX_INITIALIZER;
#define BEGIN() pthread_mutex_lock(&fix)
#define END() pthread_mutex_unlock(&fix)
#else
#define BEGIN() ((void)0)
#define END() ((void)0)
#endif

static void note(void) {
    pthread_mutex_lock(&log_mutex);
    entries++;
    pthread_mutex_unlock(&log_mutex);
}

static int available(void) {
    pthread_mutex_lock(&stock_mutex);
    int count = stock;
    pthread_mutex_unlock(&stock_mutex);
    return count;
}

static void take(void) {
    pthread_mutex_lock(&stock_mutex);
    stock--;
    assert(stock >= 0);
    pthread_mutex_unlock(&stock_mutex);
}

#define EIGHT_NOTES note(), note(), note(), note(), note(), note(), note(), note()

static void *buy(void *late) {
    if (late)
        usleep(200000);
    BEGIN();
    if (available() > 0) {
        EIGHT_NOTES, EIGHT_NOTES, EIGHT_NOTES, EIGHT_NOTES, EIGHT_NOTES, EIGHT_NOTES;
        take();
    }
    END();
    return NULL;
}

int main(int argc, char **argv) {
    pthread_t first, second;
    pthread_create(&first, NULL, buy, NULL);
    pthread_create(&second, NULL, buy, argv[1][0] == 'l' ? argv : NULL);
    pthread_join(first, NULL);
    pthread_join(second, NULL);
}
