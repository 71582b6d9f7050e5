// An atomic lock: a pair becomes one instruction or a compare-and-swap loop, other accesses are relaxed, and no lock is taken.
// COMPILE: -O1
// RUN: harden CHECK
// RUN: harden+gate GATE
// PLAN: lock0 next before n1: acquire X l0
// PLAN: lock1 covered before n1: acquire R l1
// PLAN: lock1 covered edge n1 n2: release l1
// PLAN: lock1 covered before n2: acquire X l2
// PLAN: lock1 covered edge n2 n3: release l2
// ATOMIC: lock0 covered n1 n2
// ATOMIC: lock0 next n1 n2
// ATOMIC: lock0 take n1 n2
// ATOMIC: lock0 lower n1 n2
// ATOMIC: lock0 twice n1 n2
// ATOMIC: lock0 sum n1 n2
// ATOMIC: lock0 flag n1 n2
// ATOMIC: lock0 unoptimized n1 n2
// ATOMIC: lock0 guarded n1 n3
// ATOMIC: lock0 guarded n3 n4
// ATOMIC: lock0 reread n1 n2
// ATOMIC: lock0 reread n2 n3
// ACCESS: lock0 peek n1 read
struct stats {
  long n;
  unsigned a : 3, b : 5;
};
int x;
volatile int v;
double total;

// CHECK-LABEL: @next(
// CHECK-NEXT: [[OLD:%.*]] = atomicrmw add ptr @x, i32 1 seq_cst
// CHECK-NOT: {{store|call}}
// CHECK: ret i32 [[OLD]]
// GATE-LABEL: @next(
// GATE-NEXT: call void @__atomfix_gate_access(ptr @x, i32 4, i32 258,
// GATE-NEXT: atomicrmw add
// GATE-NOT: call
// GATE: ret
int next(void) { return x++; }

// CHECK-LABEL: @take(
// CHECK-NEXT: [[OLD:%.*]] = atomicrmw volatile xchg ptr @v, i32 0 seq_cst
// CHECK: ret i32 [[OLD]]
int take(void) {
  int old = v;
  v = 0;
  return old;
}

// CHECK-LABEL: @lower(
// CHECK: [[STEP:%.*]] = mul nsw i64
// CHECK-NEXT: atomicrmw sub ptr {{.*}}, i64 [[STEP]] seq_cst
void lower(struct stats *s, long k) { s->n = s->n - 3 * k; }

// CHECK-LABEL: @twice(
// CHECK: [[OLD:%.*]] = phi i32
// CHECK-NEXT: [[NEW:%.*]] = mul nsw i32 [[OLD]], 2
// CHECK-NEXT: cmpxchg ptr @x, i32 [[OLD]], i32 [[NEW]] seq_cst
// CHECK-NOT: store
void twice(void) { x = x * 2; }

// CHECK-LABEL: @sum(
// CHECK: phi double
// CHECK: cmpxchg ptr @total, i64
void sum(double k) { total += k * k; }

// CHECK-LABEL: @flag(
// CHECK: cmpxchg ptr {{.*}}, i8
void flag(struct stats *s) { s->b = 1; }

// CHECK-LABEL: @unoptimized(
// CHECK: atomicrmw add ptr {{.*}}, i64 1 seq_cst
__attribute__((optnone, noinline)) void unoptimized(struct stats *s) {
  long old = s->n;
  long sum = old + 1;
  s->n = sum;
}

// CHECK-LABEL: @peek(
// CHECK-NEXT: load atomic i32, ptr @x monotonic
int peek(void) { return x; }

// Another lock of the variable is held for the update as it would be for the store.
// GATE-LABEL: @covered(
// GATE-NOT: call
// GATE: call void @__atomfix_acquire({{.*}}, i32 3, i32 2,
// GATE-NEXT: call void @__atomfix_gate_access(
// GATE-NEXT: atomicrmw or
// GATE-NOT: __atomfix_acquire
// GATE: call void @__atomfix_release({{.*}}, i32 2,
void covered(void) { x |= 4; }

// A check and its update: nothing is written if the check fails.
// CHECK-LABEL: @guarded(
// CHECK: [[OLD:%.*]] = phi i32
// CHECK-NEXT: [[GO:%.*]] = icmp ne i32 [[OLD]], -1
// CHECK-NEXT: [[NEW:%.*]] = add nsw i32 [[OLD]], 1
// CHECK-NEXT: br i1 [[GO]]
// CHECK: cmpxchg ptr @x, i32 [[OLD]], i32 [[NEW]] seq_cst
// CHECK-NOT: {{load|store|call}}
// CHECK: ret
// GATE-LABEL: @guarded(
// GATE-NEXT: call void @__atomfix_gate_access(ptr @x, i32 4, i32 258,
// GATE-NOT: call
// GATE: ret
void guarded(void) {
  if (x != -1) x++;
}

// CHECK-LABEL: @reread(
// CHECK: cmpxchg ptr @x
// CHECK-NOT: {{load|store|call}}
// CHECK: ret
int reread(void) {
  x--;
  return x;
}
