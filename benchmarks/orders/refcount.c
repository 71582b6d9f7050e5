// A counted buffer that is copied on write. The last owner frees it, and a sole owner writes in place.
#include <assert.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>

struct buffer { atomic_int owners; int content; };

static struct buffer *share(struct buffer *buffer) {
    atomic_fetch_add_explicit(&buffer->owners, 1, memory_order_relaxed);
    return buffer;
}

static void drop(struct buffer *buffer) {
    if (atomic_fetch_sub_explicit(&buffer->owners, 1, memory_order_release) > 1) return;
    atomic_thread_fence(memory_order_acquire);
    free(buffer);
}

static void *read_and_drop(void *own) {
    struct buffer *buffer = own;
    assert(buffer->content == 1);
    drop(buffer);
    return 0;
}

int main(void) {
    struct buffer *buffer = malloc(sizeof *buffer);
    atomic_init(&buffer->owners, 1);
    buffer->content = 1;
    pthread_t readers[2];
    for (int n = 0; n < 2; n++) pthread_create(&readers[n], 0, read_and_drop, share(buffer));
    if (atomic_load_explicit(&buffer->owners, memory_order_acquire) == 1) buffer->content = 2;
    drop(buffer);
    for (int n = 0; n < 2; n++) pthread_join(readers[n], 0);
}
