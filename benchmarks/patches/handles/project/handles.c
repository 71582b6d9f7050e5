#include "handles.h"

#include <pthread.h>

enum { SLOTS = 4 };

static pthread_mutex_t table_lock = PTHREAD_MUTEX_INITIALIZER;
static int values[SLOTS], in_use;
static pthread_mutex_t error_lock = PTHREAD_MUTEX_INITIALIZER;
static int errors;

static int fail(int code) {
  pthread_mutex_lock(&error_lock);
  errors++;
  pthread_mutex_unlock(&error_lock);
  return code;
}

int handle_open(int value) {
  if (value <= 0)
    return fail(-2);
  int slot = 0;
  while (slot < SLOTS && values[slot])
    slot++;
  if (slot == SLOTS) {
    return fail(-1);
  }
  pthread_mutex_lock(&table_lock);
  values[slot] = value;
  in_use++;
  pthread_mutex_unlock(&table_lock);
  return slot;
}

int handle_close(int handle) {
  if (handle < 0 || handle >= SLOTS)
    return fail(-2);
  int value = values[handle];
  if (!value) {
    return fail(-1);
  }
  pthread_mutex_lock(&table_lock);
  values[handle] = 0;
  in_use--;
  pthread_mutex_unlock(&table_lock);
  return value;
}

int handle_value(int handle) {
  if (handle < 0 || handle >= SLOTS)
    return fail(-2);
  pthread_mutex_lock(&table_lock);
  int value = values[handle];
  pthread_mutex_unlock(&table_lock);
  return value;
}

int handle_count(void) {
  pthread_mutex_lock(&table_lock);
  int count = in_use;
  pthread_mutex_unlock(&table_lock);
  return count;
}

int handle_take_errors(void) {
  pthread_mutex_lock(&error_lock);
  int count = errors;
  errors = 0;
  pthread_mutex_unlock(&error_lock);
  return count;
}
