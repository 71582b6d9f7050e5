// In a program's gated build, locals that are private after inlining are promoted, and their accesses only counted.
// COMPILE: -O2
// RUN: unit+gate GATE
struct Cursor {
  const int *at;
  int next() { return *at++; }
};
void keep(Cursor *);

// GATE-LABEL: define{{.*}} @_Z3twoPKi(
// GATE-NOT:   alloca
// GATE:       @__atomfix_inline_skip(i64 2)
// GATE-NEXT:  @__atomfix_gate_load4(
// GATE:       @__atomfix_inline_skip(i64 2)
// GATE-NEXT:  @__atomfix_gate_load4(
// GATE-NOT:   @__atomfix_gate_{{load|store|access}}
// GATE:       ret i32
int two(const int *numbers) {
  Cursor cursor{numbers};
  int first = cursor.next();
  return first + cursor.next();
}

// GATE-LABEL: define{{.*}} @_Z4keptPKi(
// GATE-NOT:   @__atomfix_inline_skip
// GATE:       @__atomfix_gate_store8(
// GATE:       @__atomfix_gate_load8(
// GATE:       @__atomfix_gate_store8(
// GATE:       @__atomfix_gate_load4(
int kept(const int *numbers) {
  Cursor cursor{numbers};
  keep(&cursor);
  return cursor.next();
}
