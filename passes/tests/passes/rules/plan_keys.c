// Locks that are keyed by object or by mutex become scopes, with a hook before each listed access.
// RUN: plan CHECK
// RUN: plan+gate GATE
// LOCK: lock0 object
// PLAN: lock0 add before n1: acquire X l0
// PLAN: lock0 add before n2: degrade l0
// PLAN: lock0 add edge n2 n3: release l0
// ACCESS: lock0 add n1 read
// ACCESS: lock0 add n2 write
void add(int *p) { ++*p; }
// CHECK-LABEL: define {{.*}} @add(
// CHECK:       call void @__atomfix_scope_open(ptr @__atomfix_locks, i32 3, i32 0, ptr [[FRAME:%[0-9]+]])
// CHECK-NEXT:  call void @__atomfix_scope_lock(ptr @__atomfix_locks, ptr %0, i32 1)
// CHECK-NEXT:  load i32
// CHECK-NEXT:  add nsw
// CHECK-NEXT:  call void @__atomfix_scope_lock(ptr @__atomfix_locks, ptr %0, i32 3)
// CHECK-NEXT:  store i32
// CHECK-NEXT:  call void @__atomfix_scope_close(ptr @__atomfix_locks, i32 0, ptr [[FRAME]])
// GATE:        call void @__atomfix_scope_lock(
// GATE-NEXT:   call void @__atomfix_gate_access(

// A single load in a scope is locked like any other access.
// PLAN: lock0 get before n1: acquire R l1
// PLAN: lock0 get edge n1 n2: release l1
// ACCESS: lock0 get n1 read
int get(int *p) { return *p; }
// CHECK-LABEL: define {{.*}} @get(
// CHECK:       call void @__atomfix_scope_open(
// CHECK-NEXT:  call void @__atomfix_scope_lock(

// The object of a call is not the slot for its result.
// ACCESS: lock0 pop n1 write
struct big { long words[4]; } take(int, void *);
struct big pop(void *queue) { return take(1, queue); }
// CHECK-LABEL: define {{.*}} @pop(
// CHECK-NEXT:  call void @__atomfix_scope_lock(ptr @__atomfix_locks, ptr %1, i32 3)

// A pin may rely on a caller's scope, and needs no frame.
// LOCK: lock1 mutex
// LOCK: lock2 resumes
// PLAN: lock1 outer before n1: acquire X l2
// PLAN: lock2 outer before n1: acquire X l3
// ACCESS: lock1 inner n1 write
void inner(int *p) { *p = 0; }
void outer(int *p) { inner(p); }
// CHECK-LABEL: define {{.*}} @inner(
// CHECK-NEXT:  call void @__atomfix_scope_pin({{.*}} i64 64))
// CHECK-LABEL: define {{.*}} @outer(
// CHECK:       call void @__atomfix_scope_open({{.*}} i64 64), i32 3, i32 2,
// CHECK-NEXT:  call void @__atomfix_acquire({{.*}} i64 128), i32 259, i32 3,
