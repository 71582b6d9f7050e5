// A plan of schema 3 tests a lock's switch before each hook. The test before a release folds into the one before the acquisition. A
// precaution that is not on tests whether it knows the thread. It calls the metered hooks, and the gate sees neither tests nor those hooks.
// COMPILE: -O1
// RUN: harden+O2 CHECK
// RUN: harden+gate GATE
// PLAN: lock0 update before n1: acquire X l0
// PLAN: lock0 update edge n2 n3: release l0
// PLAN: lock1 peek before n1: acquire R l1
// PLAN: lock1 peek edge n1 n2: release l1
// PLAN: lock2 repaired before n1: acquire X l2
// PLAN: lock2 repaired edge n1 n2: release l2
// LOCK: lock2 object
// ACCESS: lock2 repaired n1 write
// PRECAUTION: lock0
// PRECAUTION: lock1
int x;
// GATE-NOT: __atomfix_budget
// GATE-NOT: metered
// CHECK: @__atomfix_budget = external hidden

// CHECK-LABEL: @update(
// CHECK: load atomic i8, {{.*}}@__atomfix_budget, i64 64) unordered
// CHECK: load atomic i8
// CHECK: call void @__atomfix_arrive(
// CHECK: call void @__atomfix_metered_acquire(
// CHECK-NOT: load atomic
// CHECK: call void @__atomfix_release(
void update(void) { x++; }

// CHECK-LABEL: @peek(
// CHECK: load atomic i8, {{.*}}@__atomfix_budget, i64 65) unordered
// CHECK: call i64 @__atomfix_metered_glance(
int peek(void) { return x; }

// CHECK-LABEL: @repaired(
// CHECK: load atomic i8, {{.*}}@__atomfix_budget, i64 66) unordered
// CHECK: call void @__atomfix_scope_open(
// CHECK: call void @__atomfix_scope_lock(
// CHECK: call void @__atomfix_scope_close(
void repaired(int *p) { *p = 1; }
