// A class lets its callers lock it, and one of them forgets to.
// patch: +  range.enter();\n
// patch: +  range.leave();\n
#include <assert.h>
#include <pthread.h>

class Range {
public:
  void enter() { pthread_mutex_lock(&mutex_); }
  void leave() { pthread_mutex_unlock(&mutex_); }
  void shift() {
    enter();
    low++;
    high++;
    leave();
  }
  int low = 0, high = 1;

private:
  pthread_mutex_t mutex_ = PTHREAD_MUTEX_INITIALIZER;
};

int width(Range &range) {
  int seen = range.high - range.low;
  return seen;
}

static void *shifts(void *range) {
  static_cast<Range *>(range)->shift();
  return range;
}

int main() {
  Range range;
  pthread_t t;
  pthread_create(&t, 0, shifts, &range);
  assert(width(range) == 1);
  pthread_join(t, 0);
}
