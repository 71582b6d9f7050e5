// A tool for OpenMP's tool interface (OMPT). It tells the gate or the recorder how the runtime orders threads, and where it hands out work.
// Regions and tasks share clocks by their numbers, and all ended tasks share one. That can only add order.
#include <stdio.h>
#include <unistd.h>

__attribute__((weak)) int omp_get_max_threads(void);

// The word of a task has these bits, and above them the number of its clocks. An implicit task has those of its region.
enum { ODD_BARRIER = 1, DEPENDS = 2, NUMBER = 4, CLOCKS = 256 };
static struct clocks {
  long start, barriers[2];
} all[CLOCKS];
static long ended_tasks;
static _Atomic uint16_t numbers;

static struct clocks *clocks(const ompt_data_t *data) { return &all[data ? data->value / NUMBER % CLOCKS : 0]; }
static long *barrier(const ompt_data_t *task) { return &clocks(task)->barriers[task && task->value & ODD_BARRIER]; }
static void release(const void *clock) { __atomfix_notice(clock, RELEASES, 0); }
static void acquire(const void *clock) { __atomfix_notice(clock, ACQUIRES, 0); }
static void share_work(void) { __atomfix_notice(all, SHARES_WORK, 0); }

static void parallel_begin(ompt_data_t *task, const ompt_frame_t *frame, ompt_data_t *region) {
  region->value = numbers += NUMBER;
  release(&clocks(region)->start);
}

static void parallel_end(ompt_data_t *region) {
  for (int odd = 0; odd < 2; odd++) acquire(&clocks(region)->barriers[odd]);
  acquire(&ended_tasks);
}

static void implicit_task(ompt_scope_endpoint_t point, ompt_data_t *region, ompt_data_t *task) {
  if (point != ompt_scope_begin || !region) return;
  task->value = region->value;
  begin_task(task, NULL);
  acquire(&clocks(task)->start);
  share_work();
}

static void sync_region(ompt_sync_region_t kind, ompt_scope_endpoint_t point, ompt_data_t *region, ompt_data_t *task) {
  bool is_barrier = task && kind != ompt_sync_region_taskwait && kind != ompt_sync_region_taskgroup;
  if (kind == ompt_sync_region_taskgroup && record(task)) follow_group(record(task), point);
  if (point == ompt_scope_begin) {
    if (is_barrier) release(barrier(task));
  } else {
    acquire(&ended_tasks);
    if (is_barrier) acquire(barrier(task)), task->value ^= ODD_BARRIER;
  }
  share_work();
}

static void reduction(ompt_sync_region_t kind, ompt_scope_endpoint_t point, ompt_data_t *region, ompt_data_t *task) {
  (point == ompt_scope_begin ? acquire : release)(barrier(task));
}

static void task_create(ompt_data_t *parent, const ompt_frame_t *frame, ompt_data_t *task, int flags, int depends) {
  // All such waits of a thread share one word, and the runtime aborts if a nested one finds it set.
  waiting = flags & ompt_task_taskwait ? record(parent) : NULL;
  if (flags & ompt_task_taskwait) return;
  task->value = (numbers += NUMBER) | (depends ? DEPENDS : 0);
  begin_task(task, record(parent));
  release(&clocks(task)->start);
  share_work();
}

static void task_schedule(ompt_data_t *prior, ompt_task_status_t status, ompt_data_t *next) {
  bool goes_on = status == ompt_task_switch || status == ompt_task_yield;
  release(goes_on ? &clocks(prior)->start : &ended_tasks);
  if (next) acquire(&clocks(next)->start);
  if (!next || next->value & DEPENDS) acquire(&ended_tasks);
  share_work();
  if (!goes_on && status != ompt_task_early_fulfill) end_task(record(prior));
}

static void dispatch(void) { share_work(); }

// The passes tell of locks and critical sections.
static void mutex_acquired(ompt_mutex_t kind, ompt_wait_id_t id) {
  if (kind == ompt_mutex_ordered || kind == ompt_mutex_atomic) acquire((void *)id);
}

static void mutex_released(ompt_mutex_t kind, ompt_wait_id_t id) {
  if (kind == ompt_mutex_ordered || kind == ompt_mutex_atomic) release((void *)id);
}

static int initialize(ompt_function_lookup_t look_up, int device, ompt_data_t *data) {
  ompt_set_callback_t set = (ompt_set_callback_t)look_up("ompt_set_callback");
// A callback leaves out the last arguments if it needs none of them.
#define ON(event) set(ompt_callback_##event, (ompt_callback_t)event)
  ON(parallel_begin), ON(parallel_end), ON(implicit_task), ON(sync_region), ON(reduction);
  ON(task_create), ON(task_schedule), ON(dispatch), ON(mutex_acquired), ON(mutex_released);
  if (__atomfix_gate_explores) ON(sync_region_wait), ON(dependences);
  return 1;
}

static void finalize(ompt_data_t *data) {}

// The runtime calls this before it reads its variables.
__attribute__((weak)) ompt_start_tool_result_t *ompt_start_tool(unsigned version, const char *runtime) {
  static ompt_start_tool_result_t tool = {initialize, finalize};
  if (!__atomfix_gate_explores) return &tool;
  if (!__atomfix_gate_explores()) return NULL;
  // A schedule must not depend on the machine's processors, and a thread that spins keeps the only one from the others.
  setenv("OMP_NUM_THREADS", "4", false);
  setenv("KMP_AFFINITY", "disabled", false);
  setenv("KMP_BLOCKTIME", "0", true);
  setenv("KMP_USE_YIELD", "1", true);
  return &tool;
}

void __atomfix_start_openmp(void) {
  if (omp_get_max_threads) omp_get_max_threads();
  // The runtime would remove this file at its shutdown, which the gate skips.
  char registration[64];
  snprintf(registration, sizeof registration, "/dev/shm/__KMP_REGISTERED_LIB_%d_%d", getpid(), getuid());
  unlink(registration);
}
