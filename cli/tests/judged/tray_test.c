#include "tray.h"
#include <pthread.h>

static void *put(void *unused) {
  for (int n = 0; n < 3; n++) tray_put(&(struct note){.number = n});
  return unused;
}

int main(void) {
  pthread_t thread;
  pthread_create(&thread, NULL, put, NULL);
  tray_take(&(struct note){0});
  return pthread_join(thread, NULL);
}
