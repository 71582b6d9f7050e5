// A library with one concurrency bug in each function but `decode`, which is correct once it has been called.
#include <pthread.h>

int commonest(const char *text);
int decode(unsigned char *bytes, const char *text);
long ticket(void);
long deposit(void);
int look_up(int *entry);
int visit(void);
int *cursor_new(void), cursor_next(int *cursor);

struct tally { pthread_mutex_t mutex; int count; };

static inline int tally_add(struct tally *tally) {
    pthread_mutex_lock(&tally->mutex);
    int count = tally->count;
    pthread_mutex_unlock(&tally->mutex);
    pthread_mutex_lock(&tally->mutex);
    tally->count = count + 1;
    pthread_mutex_unlock(&tally->mutex);
    return count + 1;
}
