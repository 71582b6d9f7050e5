// Recording by operation: what calls of code without bitcode announce, and which atomics order.
// RUN: inline CHECK
// RUN: record PAPER
#include <sched.h>
#include <string.h>
#include <time.h>
char buffer[64];
int flag;
void unknown(char *);

// A length of -4 is a passed pointer: read before the call, perhaps written after it.
// CHECK-LABEL: define {{.*}} @passed(
// CHECK:       call void @__atomfix_inline_range(ptr @buffer, i64 -4, i32 0, i64 [[SITE:-?[0-9]+]],
// CHECK-NEXT:  call void @__atomfix_inline_call(ptr {{.*}}, i64 [[SITE]],
// CHECK-NEXT:  call void @__atomfix_notice(ptr @unknown, i32 10,
// CHECK-NEXT:  call void @__atomfix_notice(ptr @buffer, i32 14,
// CHECK-NEXT:  call void @unknown(
// CHECK-NEXT:  call void @__atomfix_inline_range(ptr @buffer, i64 -4, i32 1, i64 [[SITE]],
// PAPER-LABEL: define {{.*}} @passed(
// PAPER-NOT:   @__atomfix_record_range
// PAPER:       ret void
void passed(void) { unknown(buffer); }

// CHECK-LABEL: define {{.*}} @static_result(
// CHECK:       [[TM:%.*]] = call ptr @gmtime(
// CHECK:       call void @__atomfix_inline_range(ptr [[TM]], i64 56, i32 1,
struct tm *static_result(time_t *now) { return gmtime(now); }

// CHECK-LABEL: define {{.*}} @static_state(
// CHECK:       call void @__atomfix_inline_range(ptr null, i64 -5,
// CHECK:       call ptr @strtok(
char *static_state(void) { return strtok(0, " "); }

// CHECK-LABEL: define {{.*}} @waits(
// CHECK:       call void @__atomfix_inline_range(ptr null, i64 -3,
// CHECK-NEXT:  call i32 @sched_yield(
void waits(void) { sched_yield(); }

// CHECK-LABEL: define {{.*}} @orders(
// CHECK:       @__atomfix_inline_begin(ptr @flag, i32 4, i32 [[#RELAXED:]],
// CHECK:       @__atomfix_inline_begin(ptr @flag, i32 4, i32 [[#RELAXED+1024]],
int orders(void) { return __atomic_load_n(&flag, __ATOMIC_RELAXED) + __atomic_load_n(&flag, __ATOMIC_ACQUIRE); }
