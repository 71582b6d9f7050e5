// The message names the field that races, and not the local that a copy goes to.
// patch: writes label->length
// not: reads copy
#include <assert.h>
#include <pthread.h>
#include <string.h>

struct label {
  pthread_mutex_t mutex;
  size_t length;
  char text[8];
};

static void *rename_label(void *p) {
  struct label *label = p;
  label->length = 3;
  pthread_mutex_lock(&label->mutex);
  strcpy(label->text, "abc");
  pthread_mutex_unlock(&label->mutex);
  return p;
}

int main(void) {
  static struct label own = {PTHREAD_MUTEX_INITIALIZER, 1, "a"};
  struct label *label = &own;
  char copy[8];
  pthread_t t;
  pthread_create(&t, 0, rename_label, label);
  pthread_mutex_lock(&label->mutex);
  size_t length = label->length;
  strcpy(copy, label->text);
  pthread_mutex_unlock(&label->mutex);
  pthread_join(t, 0);
  assert(strlen(copy) == length);
}
