// Two threads log to a category while a third removes its appender.
#include <pthread.h>
#include <stdlib.h>

struct appender { _Atomic int lines; };
struct category { struct appender *appender; };

void category_add_appender(struct category *category) { category->appender = calloc(1, sizeof(struct appender)); }

void category_remove_appender(struct category *category) {
  free(category->appender);
  category->appender = NULL;
}

void *category_log(void *shared) {
  struct appender *appender = ((struct category *)shared)->appender;
  if (appender) appender->lines++;
  return NULL;
}

int main(void) {
  struct category category;
  category_add_appender(&category);
  pthread_t threads[2];
  for (int i = 0; i < 2; i++) pthread_create(&threads[i], NULL, category_log, &category);
  category_remove_appender(&category);
  for (int i = 0; i < 2; i++) pthread_join(threads[i], NULL);
}
