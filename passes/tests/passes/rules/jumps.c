// Callers of setjmp get hooks like other functions, and keep their locals in memory.
// RUN: record CHECK
// RUN: gate GATE
#include <pthread.h>
#include <setjmp.h>
jmp_buf jump;
int x;

int returns_twice(void) {
  int local = 1;
  if (setjmp(jump))
    return x + local;
  x = local;
  return 0;
}
static void clean(void *unused) {}
void cleans_up(void) {
  pthread_cleanup_push(clean, 0);
  x = 1;
  pthread_cleanup_pop(1);
}
// GATE-LABEL: define {{.*}} @returns_twice(
// GATE:       call void @__atomfix_gate_access(ptr @x,
// GATE-LABEL: define {{.*}} @cleans_up(
// GATE:       call void @__atomfix_gate_access(ptr @x,
// CHECK-LABEL: define {{.*}} @returns_twice(
// CHECK:       alloca i32
// CHECK:       @__atomfix_record_begin(ptr @x,
// CHECK-LABEL: define {{.*}} @cleans_up(
// CHECK:       @__atomfix_record_begin(ptr @x,
