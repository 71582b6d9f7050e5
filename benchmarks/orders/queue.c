// A linked queue for many producers and one consumer, after Vyukov. Each value must arrive.
#include <assert.h>
#include <pthread.h>
#include <stdatomic.h>

static struct node { struct node *_Atomic next; int value; } nodes[2], stub;
static struct node *_Atomic newest = &stub;
static struct node *oldest = &stub;

static void *produce(void *own) {
    struct node *node = own;
    node->value = 1;
    atomic_store_explicit(&node->next, 0, memory_order_relaxed);
    struct node *before = atomic_exchange_explicit(&newest, node, memory_order_acq_rel);
    atomic_store_explicit(&before->next, node, memory_order_release);
    return 0;
}

static int consume(void) {
    struct node *next;
    while (!(next = atomic_load_explicit(&oldest->next, memory_order_acquire))) {}
    oldest = next;
    return next->value;
}

int main(void) {
    pthread_t producers[2];
    for (int n = 0; n < 2; n++) pthread_create(&producers[n], 0, produce, &nodes[n]);
    for (int n = 0; n < 2; n++) assert(consume() == 1);
    for (int n = 0; n < 2; n++) pthread_join(producers[n], 0);
}
