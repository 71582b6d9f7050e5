// A model tells its view of a change under its mutex, while the view reads the model under its own.
// patch: Release model before the last call in change
#include <pthread.h>

static pthread_mutex_t model = PTHREAD_MUTEX_INITIALIZER, view = PTHREAD_MUTEX_INITIALIZER;
static int value, shown, is_dirty;

static int get(void) {
  pthread_mutex_lock(&model);
  int seen = value;
  pthread_mutex_unlock(&model);
  return seen;
}

static void invalidate(void) {
  pthread_mutex_lock(&view);
  is_dirty = 1;
  pthread_mutex_unlock(&view);
}

static void *change(void *p) {
  pthread_mutex_lock(&model);
  value++;
  invalidate();
  pthread_mutex_unlock(&model);
  return p;
}

int main(void) {
  pthread_t t;
  pthread_create(&t, 0, change, 0);
  pthread_mutex_lock(&view);
  shown = get();
  is_dirty = 0;
  pthread_mutex_unlock(&view);
  pthread_join(t, 0);
  return shown > 1 || is_dirty > 1;
}
