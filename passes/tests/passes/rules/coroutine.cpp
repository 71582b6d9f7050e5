// Each stretch of a coroutine between suspensions is an activation. Its holds end before a suspension although the plan releases nothing,
// and the added locals stay on the stack. The gate sees the coroutine's own locals, which lie on the heap; where it goes on no hook sees.
// COMPILE: -std=c++20
// RUN: record CHECK
// RUN: gate GATE
// RUN: extract EXTRACT
// RUN: harden HARDEN
// RUN: harden+O2 SPLIT
// PLAN: lock0 wait_and_write before n0: acquire X l0
#include <coroutine>
struct task {
  struct promise_type {
    task get_return_object() { return {}; }
    std::suspend_never initial_suspend() { return {}; }
    std::suspend_never final_suspend() noexcept { return {}; }
    void return_void() {}
    void unhandled_exception() {}
  };
};
int x;

extern "C" task wait_and_write() {
  x = 1;
  co_await std::suspend_always{};
  x = 2;
}
// CHECK-LABEL: define {{.*}} @wait_and_write(
// CHECK:       [[FRAME:%[0-9]+]] = alloca i64, align 8, !coro.outside.frame
// CHECK:       call void @__atomfix_record_call(ptr [[FRAME]],
// CHECK:       @llvm.coro.await.suspend.void(
// CHECK:       call void @__atomfix_record_leave(ptr [[FRAME]])
// CHECK-NEXT:  @llvm.coro.suspend(
// CHECK:       call void @__atomfix_record_enter(ptr [[FRAME]],
// CHECK:       @__atomfix_record_begin(ptr @x,
// GATE-LABEL: define {{.*}} @wait_and_write(
// GATE:       call void @__atomfix_gate_access(ptr @x,
// GATE:       call void @__atomfix_gate_call(i64 {{-?[0-9]+}}, i32 2)
// GATE-NEXT:  call token @llvm.coro.save(
// GATE:       call void @__atomfix_gate_access(ptr @x,

// HARDEN-LABEL: define {{.*}} @wait_and_write(
// HARDEN:       [[HELD:%[0-9]+]] = alloca i64, align 8, !coro.outside.frame
// HARDEN:       @llvm.coro.await.suspend.void(
// HARDEN-NEXT:  load volatile i64, ptr [[HELD]]
// HARDEN:       call void @__atomfix_unwind(
// HARDEN:       @llvm.coro.suspend(
// HARDEN-NEXT:  store volatile i64 0,
// HARDEN-NEXT:  store volatile i64 0, ptr [[HELD]]

// The state on the heap has only its two functions and the number of its suspension.
// SPLIT-LABEL: define {{.*}} @wait_and_write(
// SPLIT:       @_Znwm(i64 noundef 24)
// SPLIT:       call void @__atomfix_unwind(

// EXTRACT:     function wait_and_write {{f[0-9a-f]+$}}
// EXTRACT:     call {{.*}}wait_and_write.__await_suspend_wrapper__await
// EXTRACT:     call llvm.coro.suspend
// EXTRACT-NOT: uncovered
