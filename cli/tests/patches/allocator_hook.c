// The size is stored before the lock. The maker needs no lock: its block is new, though it comes from a hook.
// patch: Widen the critical section
// not: +    pthread_mutex_t
#include <assert.h>
#include <pthread.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
struct label {
    char text[32];
    size_t size;
    pthread_mutex_t *guard;
};
struct label *label_make(const char *text);
void label_set(struct label *label, const char *text);
void label_get(struct label *label, char *out);

void *(*label_allocator)(size_t) = malloc;

static pthread_mutex_t *make_guard(void) {
    pthread_mutex_t *guard = label_allocator(sizeof *guard);
    if (guard)
        pthread_mutex_init(guard, NULL);
    return guard;
}

struct label *label_make(const char *text) {
    struct label *label = label_allocator(sizeof *label);
    if (!label)
        return NULL;
    label->size = strlen(text) + 1;
    memcpy(label->text, text, label->size);
    label->guard = make_guard();
    return label;
}

void label_set(struct label *label, const char *text) {
    label->size = strlen(text) + 1;
    pthread_mutex_lock(label->guard);
    memcpy(label->text, text, label->size);
    pthread_mutex_unlock(label->guard);
}

void label_get(struct label *label, char *out) {
    pthread_mutex_lock(label->guard);
    memcpy(out, label->text, label->size);
    pthread_mutex_unlock(label->guard);
}

static void *rename_it(void *label) {
    label_set(label, "up");
    return NULL;
}

int main(void) {
    struct label *label = label_make("starting");
    char seen[32] = {0};
    pthread_t thread;
    pthread_create(&thread, NULL, rename_it, label);
    label_get(label, seen);
    pthread_join(thread, NULL);
    assert(!strcmp(seen, "up") || !strcmp(seen, "starting"));
    return 0;
}
