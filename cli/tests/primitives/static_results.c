// Another thread's call may overwrite a static result of the C library before the result is used.
// case field: 70 | 71
// covers field: what is seen
// case passed: 1970 | 1971
// covers passed: what is seen
// case digits: 1 | 2
// covers digits: what is seen
// case locked: 70
// covers locked: what is seen
// case unrelated: 70
// case reentrant: 70
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#define IS(name) !strcmp(what, name)
static const time_t in_1970 = 100 * 86400, in_1971 = 500 * 86400;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

static void *overwrite(void *what) {
  int point, sign;
  pthread_mutex_lock(&lock);
  void *result = IS("digits") || IS("unrelated") ? (void *)ecvt(2, 1, &point, &sign) : gmtime(&in_1971);
  pthread_mutex_unlock(&lock);
  return result;
}

int main(int count, char **words) {
  char *what = words[count - 1], text[8] = "";
  int point, sign;
  struct tm own;
  pthread_t thread;
  pthread_create(&thread, NULL, overwrite, what);
  if (IS("locked")) pthread_mutex_lock(&lock);
  if (IS("field") || IS("locked") || IS("unrelated")) printf("%d", gmtime(&in_1970)->tm_year);
  if (IS("locked")) pthread_mutex_unlock(&lock);
  if (IS("passed")) strftime(text, sizeof text, "%Y", gmtime(&in_1970));
  if (IS("digits")) text[0] = *ecvt(1, 1, &point, &sign);
  if (IS("reentrant")) printf("%d", gmtime_r(&in_1970, &own)->tm_year);
  pthread_join(thread, NULL);
  puts(text);
}
