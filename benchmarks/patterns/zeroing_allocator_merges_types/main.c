// All objects come from one wrapper, malloc and memset. That one memset conflicts with the fields of every type, but must not make them one variable:
// a cold race on an account would be priced as if the busy, correctly locked mailbox needed the lock too. -DCALLOC takes the wrapper out.
// Right result: the two deposits are atomic, and the mailbox takes no injected lock.
#include <assert.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#ifdef FIXED
static pthread_mutex_t fix = PTHREAD_MUTEX_INITIALIZER;
#define BEGIN() pthread_mutex_lock(&fix)
#define END() pthread_mutex_unlock(&fix)
#else
#define BEGIN() ((void)0)
#define END() ((void)0)
#endif

struct letter { long weight; };
struct account { long balance; };

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct letter *mailbox;
static struct account *account;
static long rounds;
void *(*allocate)(size_t) = malloc;

__attribute__((noinline)) static void *zeroed(size_t size) {
#ifdef CALLOC
    return calloc(1, size);
#else
    return memset(allocate(size), 0, size);
#endif
}

__attribute__((noinline)) static void swap_letter(void) {
    pthread_mutex_lock(&mutex);
    if (mailbox)
        mailbox->weight++;
    free(mailbox);
    mailbox = zeroed(sizeof *mailbox);
    pthread_mutex_unlock(&mutex);
}

__attribute__((noinline)) static struct account *open_account(void) {
    pthread_mutex_lock(&mutex);
    if (!account)
        account = zeroed(sizeof *account);
    struct account *a = account;
    BEGIN();
    assert(a->balance >= 0);
    END();
    pthread_mutex_unlock(&mutex);
    return a;
}

static void *clerk(void *late) {
    struct account *a = open_account();
    usleep(late ? 30000 : 10000);
    BEGIN();
    a->balance += 10;
    END();
    usleep(100);
    for (long i = 0; i < rounds; i++)
        swap_letter();
    return NULL;
}

int main(int argc, char **argv) {
    rounds = atol(argv[1]);
    pthread_t a, b;
    pthread_create(&a, NULL, clerk, NULL);
    pthread_create(&b, NULL, clerk, &rounds);
    pthread_join(a, NULL);
    pthread_join(b, NULL);
    assert(account->balance == 20);
    return 0;
}
