// Every operation holds the table's lock for reading, and its stripe's for writing. Neither protects the count.
// `app N` adds N entries in each thread, and only then checks the count.
#include <pthread.h>
#include <stdlib.h>

static struct table { pthread_rwlock_t whole, *stripes; long count; int slots[2]; } *table;
static long rounds = 20;

static void add(struct table *t, long key) {
    pthread_rwlock_rdlock(&t->whole);
    pthread_rwlock_wrlock(&t->stripes[key]);
    t->slots[key]++;
    t->count++;
    pthread_rwlock_unlock(&t->stripes[key]);
    pthread_rwlock_unlock(&t->whole);
}

static void *work(void *key) {
    for (long i = 0; i < rounds; i++)
        add(table, (long)key);
    return 0;
}

int main(int count, char **words) {
    pthread_t other;
    if (count > 1)
        rounds = atol(words[1]);
    table = calloc(1, sizeof *table);
    table->stripes = malloc(2 * sizeof *table->stripes);
    pthread_rwlock_init(&table->whole, 0);
    for (int i = 0; i < 2; i++)
        pthread_rwlock_init(&table->stripes[i], 0);
    pthread_create(&other, 0, work, (void *)1);
    work(0);
    pthread_join(other, 0);
    return count > 1 && table->count != 2 * rounds;
}
