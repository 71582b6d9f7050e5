// Two setters store the size before they lock. The test calls only one.
#include <assert.h>
#include <pthread.h>
#include <stddef.h>
#include <string.h>
struct note {
    pthread_mutex_t mutex;
    char text[32];
    size_t size;
};
void note_set(struct note *note, const char *text);
void note_set_number(struct note *note, int digit);
void note_get(struct note *note, char *out);

void note_set(struct note *note, const char *text) {
    note->size = strlen(text) + 1;
    pthread_mutex_lock(&note->mutex);
    memcpy(note->text, text, note->size);
    pthread_mutex_unlock(&note->mutex);
}

void note_set_number(struct note *note, int digit) {
    note->size = 2;
    pthread_mutex_lock(&note->mutex);
    note->text[0] = '0' + digit;
    note->text[1] = 0;
    pthread_mutex_unlock(&note->mutex);
}

void note_get(struct note *note, char *out) {
    pthread_mutex_lock(&note->mutex);
    memcpy(out, note->text, note->size);
    pthread_mutex_unlock(&note->mutex);
}

static struct note note = {PTHREAD_MUTEX_INITIALIZER, "starting", 9};

static void *edit(void *unused) {
    note_set(&note, "up");
    return unused;
}

int main(void) {
    char seen[32] = {0};
    pthread_t thread;
    pthread_create(&thread, NULL, edit, NULL);
    note_get(&note, seen);
    pthread_join(thread, NULL);
    assert(!strcmp(seen, "up") || !strcmp(seen, "starting"));
    return 0;
}
