//! A C function that assembly calls on a misaligned stack.

use std::fs;

use crate::sandbox::Sandbox;

/// The return address leaves the stack 8 bytes short of the alignment that a call needs.
const ASSEMBLY: &str = ".text
.globl shortcut
shortcut:
  call increment
  ret
.section .note.GNU-stack,\"\",@progbits
";

const PROGRAM: &str = "#include <assert.h>
#include <pthread.h>
static int count;
static void add(int step) { count += step; }
void increment(void) { add(1); }
void shortcut(void);
static void *work(void *unused) {
  shortcut();
  return unused;
}
int main(void) {
  pthread_t threads[2];
  for (int i = 0; i < 2; i++) pthread_create(&threads[i], 0, work, 0);
  for (int i = 0; i < 2; i++) pthread_join(threads[i], 0);
  assert(count == 2);
}
";

#[test]
fn a_leaf_function_is_profiled_repaired_and_explored() {
    let sandbox = Sandbox::with_project();
    fs::write(sandbox.path("leaf.c"), PROGRAM).expect("a writable folder");
    fs::write(sandbox.path("shortcut.s"), ASSEMBLY).expect("a writable folder");
    sandbox.succeed("cc -c shortcut.s");
    sandbox.succeed("cc -g -O2 leaf.c shortcut.o -o leaf -pthread");
    let before = sandbox.script("exec \"$ATOMFIX\" check ./leaf");
    assert!(before.code == 1 && before.out.contains("count == 2"), "{before:?}");

    sandbox.succeed("profile ./leaf --seed 1");
    sandbox.succeed("harden ./leaf -o leaf.hard");
    assert_eq!(sandbox.script("./leaf.hard").code, 0);
    sandbox.succeed("check ./leaf.hard");
}
