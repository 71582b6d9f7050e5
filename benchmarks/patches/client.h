// The frame of each hidden client. It runs a script with known results, and then every pair of operations in two threads.
// A pair must give the results and the final state of one of its two serial orders.
#include <assert.h>
#include <pthread.h>

static void script(void);
static void set_up(void);
// `number` is below OPERATIONS.
static long operate(long number);
// Returns a digest of the state.
static long tear_down(void);

static void *run(void *number) { return (void *)operate((long)number); }

static pthread_t start(long number) {
  pthread_t thread;
  pthread_create(&thread, 0, run, (void *)number);
  return thread;
}

static long finish(pthread_t thread) {
  void *result;
  pthread_join(thread, &result);
  return (long)result;
}

static int is_serial(long first, long of_first, long second, long of_second, long state) {
  set_up();
  long one = operate(first), other = operate(second);
  return tear_down() == state && one == of_first && other == of_second;
}

int main(void) {
  script();
  for (long a = 0; a < OPERATIONS; a++)
    for (long b = a; b < OPERATIONS; b++) {
      set_up();
      pthread_t thread = start(a);
      long of_b = operate(b), of_a = finish(thread), state = tear_down();
      assert(is_serial(a, of_a, b, of_b, state) || is_serial(b, of_b, a, of_a, state));
    }
}
