// The first part of the tool in openmp.c: under the gate, a thread waits for tasks here, before it comes to the runtime's own loop.
// That loop never yields, and draws random numbers as it spins. Where this one ends too early, the gate still finds that one, but slowly.
#include <omp-tools.h>
#include <stdbool.h>
#include <stdlib.h>

// As in model::notice.
enum { RELEASES, ACQUIRES, SHARES_WORK, POLLS = 13 };
void __atomfix_notice(const void *address, unsigned what, uint64_t site);
__attribute__((weak)) bool __atomfix_gate_explores(void);
__attribute__((weak)) int __kmpc_global_thread_num(void *place);
__attribute__((weak)) int __kmpc_omp_taskyield(void *place, int thread, int part);

// The counts are of tasks that have not ended. Nothing is freed, since each execution gets fresh memory.
struct group {
  _Atomic int tasks;
  struct group *outer;
};
struct task {
  _Atomic int itself, children;
  struct task *parent;
  struct group *group;
  // Those of its children.
  struct dependence *dependences;
};
struct dependence {
  ompt_dependence_t on;
  struct task *task;
  struct dependence *next;
};

// The word of a task has the address of its record above so many bits.
enum { OWN_BITS = 16 };
// The task that is about to name the dependences that it waits for.
static _Thread_local struct task *waiting;
static _Thread_local unsigned ended_here;

static struct task *record(const ompt_data_t *data) { return data ? (struct task *)(data->value >> OWN_BITS) : NULL; }

static void count(struct task *task, int change) {
  task->itself += change;
  if (task->parent) task->parent->children += change;
  if (task->group) task->group->tasks += change;
}

static void begin_task(ompt_data_t *data, struct task *parent) {
  struct task *task = __atomfix_gate_explores ? malloc(sizeof *task) : NULL;
  if (!task) return;
  *task = (struct task){.parent = parent, .group = parent ? parent->group : NULL};
  data->value |= (uint64_t)task << OWN_BITS;
  count(task, 1);
}

static void end_task(struct task *task) {
  if (task && task->itself) count(task, -1), ended_here++;
}

static void await(_Atomic int *tasks) {
  while (*tasks > 0) {
    unsigned before = ended_here;
    __kmpc_omp_taskyield(NULL, __kmpc_global_thread_num(NULL), 0);
    if (*tasks > 0 && ended_here == before) __atomfix_notice(tasks, POLLS, 0);
  }
}

static void follow_group(struct task *task, ompt_scope_endpoint_t point) {
  if (point == ompt_scope_begin) {
    struct group *group = malloc(sizeof *group);
    *group = (struct group){.outer = task->group};
    task->group = group;
  } else if (task->group) {
    task->group = task->group->outer;
  }
}

static void sync_region_wait(ompt_sync_region_t kind, ompt_scope_endpoint_t point, ompt_data_t *region, ompt_data_t *data) {
  struct task *task = point == ompt_scope_begin ? record(data) : NULL;
  if (task && kind == ompt_sync_region_taskwait) await(&task->children);
  if (task && kind == ompt_sync_region_taskgroup && task->group) await(&task->group->tasks);
}

static bool writes(ompt_dependence_t on) { return on.dependence_type == ompt_dependence_type_out || on.dependence_type == ompt_dependence_type_inout; }

static void dependences(ompt_data_t *data, const ompt_dependence_t *list, int length) {
  struct task *task = record(data), *waiter = waiting;
  waiting = NULL;
  for (const ompt_dependence_t *on = list; on < list + length; on++) {
    for (struct dependence *earlier = waiter ? waiter->dependences : NULL; earlier; earlier = earlier->next)
      if (earlier->on.variable.ptr == on->variable.ptr && (writes(*on) || writes(earlier->on))) await(&earlier->task->itself);
    if (task && task->parent) {
      struct dependence *own = malloc(sizeof *own);
      *own = (struct dependence){*on, task, task->parent->dependences};
      task->parent->dependences = own;
    }
  }
}
