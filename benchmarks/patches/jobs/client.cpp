#define OPERATIONS 5
#include "../client.h"
#include "jobs.h"

static Jobs *jobs;

static void set_up(void) {
  jobs = new Jobs;
  jobs->push(1);
}

static long operate(long number) {
  switch (number) {
  case 0: return jobs->push(2), 0;
  case 1: return jobs->pop();
  case 2: return jobs->steal();
  case 3: return jobs->empty();
  default: return jobs->finish();
  }
}

static long tear_down(void) {
  long state = jobs->finish();
  while (!jobs->empty())
    state = state * 10 + jobs->pop();
  delete jobs;
  return state;
}

static void script(void) {
  set_up();
  jobs->push(2);
  assert(jobs->steal() == 1 && jobs->pop() == 2 && jobs->pop() == -1 && jobs->steal() == -1);
  tear_down();
}
