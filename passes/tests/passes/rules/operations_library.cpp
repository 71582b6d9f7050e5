// Recording by operation: the C++ library has no activations, and marks its accesses (512) as those of the user's call.
// RUN: inline CHECK
// RUN: record PAPER
namespace std {
void clear(long *size) { *size = 0; }
}
void user(long *size) { std::clear(size); }

// CHECK-LABEL: define {{.*}} @_ZSt5clearPl(
// CHECK-NOT:   @__atomfix_inline_{{enter|count}}
// CHECK:       @__atomfix_inline_begin(ptr {{.*}}, i32 8, i32 513,
// CHECK-LABEL: define {{.*}} @_Z4userPl(
// CHECK:       call void @__atomfix_inline_enter(
// CHECK:       call void @__atomfix_inline_call(
// CHECK-NEXT:  call void @_ZSt5clearPl(

// PAPER-LABEL: define {{.*}} @_ZSt5clearPl(
// PAPER:       call void @__atomfix_record_enter(
// PAPER:       @__atomfix_record_begin(ptr {{.*}}, i32 8, i32 1,
