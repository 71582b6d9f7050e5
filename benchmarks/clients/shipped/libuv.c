/* Several loops keep the thread pool busy, and cancel some of their requests. Each must run once or be canceled, and be reported once. */
#include <uv.h>

#include "load.h"

enum { WAVES = 250, REQUESTS = 256 };

struct job {
  uv_work_t request;
  unsigned seed, result;
  int ran, reported, canceled;
};

static unsigned mix(unsigned value) {
  for (int i = 0; i < 100; i++) value = (value ^ value >> 15) * 2654435761u;
  return value;
}

static void work(uv_work_t *request) {
  struct job *job = (struct job *)request;
  job->result = mix(job->seed);
  job->ran++;
}

static void report(uv_work_t *request, int status) {
  struct job *job = (struct job *)request;
  CHECK(job->reported++ == 0);
  CHECK(job->canceled ? status == UV_ECANCELED && !job->ran : status == 0 && job->ran == 1 && job->result == mix(job->seed));
}

static void *client(void *number) {
  uv_loop_t loop;
  struct job jobs[REQUESTS];
  CHECK(uv_loop_init(&loop) == 0);
  for (int wave = 0; wave < WAVES; wave++) {
    for (int i = 0; i < REQUESTS; i++) {
      jobs[i] = (struct job){.seed = wave * REQUESTS + i};
      CHECK(uv_queue_work(&loop, &jobs[i].request, work, report) == 0);
      if (i % 4 == 3) jobs[i - 1].canceled = uv_cancel((uv_req_t *)&jobs[i - 1].request) == 0;
      if (i % 32 == 31) uv_run(&loop, UV_RUN_NOWAIT);
    }
    uv_run(&loop, UV_RUN_DEFAULT);
    for (int i = 0; i < REQUESTS; i++) CHECK(jobs[i].reported == 1);
  }
  return NULL;
}

int main(void) { in_threads(client); }
