// Code outside regions is optimized as in the original.
// COMPILE: -O2
// RUN: plan+O2 CHECK
extern "C" {
int x;
void inside();
int sibling();

// PLAN: lock0 tail before n1: acquire X l0
// PLAN: lock0 tail edge n2 n3: release l0
int tail() { x = 1; inside(); return sibling(); }
// CHECK-LABEL: define {{.*}} @tail(
// CHECK:       invoke void @inside()
// CHECK:       call void @__atomfix_release(
// CHECK-NEXT:  tail call i32 @sibling(), !dbg
// CHECK-NEXT:  ret i32
// CHECK:       call void @__atomfix_unwind(

__attribute__((const)) int far(int);
int merged() { return far(1) + far(1); }
// CHECK-LABEL: define {{.*}} @merged(
// CHECK:       call i32 @far(
// CHECK-NOT:   call i32 @far(

// A function that reaches a lock is no longer pure.
// PLAN: lock0 peek before n1: acquire X l1
// PLAN: lock0 peek edge n1 n2: release l1
__attribute__((pure, noinline)) int peek() { return x; }
__attribute__((pure, noinline)) int through() { return peek(); }
int twice() { return through() + through(); }
// CHECK-LABEL:   define {{.*}} @twice(
// CHECK-COUNT-2: call i32 @through(
}
