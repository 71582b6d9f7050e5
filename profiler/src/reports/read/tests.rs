//! Tests of `read`.

use super::*;

const RACE: &str = "WARNING: ThreadSanitizer: data race (pid=7)
  Atomic write of size 4 at 0x55 by thread T2 (mutexes: write M0):
    #0 Bag<int>::put(int (*)(int)) const /ci/bag.h:12:7 (app+0x11) (BuildId: 9f)
a line of the test
    #1 main::{lambda()#2}::operator()() ../main.cpp:30 (app+0x22)

  Previous read of size 4 at 0x55 by main thread:
    [failed to restore the stack]

  Location is heap block of size 8 at 0x55 allocated by main thread:
    #0 malloc <null> (app+0x33)
";

const FREED: &str = "==7==ERROR: AddressSanitizer: heap-use-after-free on address 0x55 at pc 0x11 bp 0x22 sp 0x33
READ of size 8 at 0x55 thread T1
    #0 0x11 in Bag::get(int, int) (/ci/app+0x11)
    #1 0x22  (/lib/libc.so.6+0x22)

freed by thread T0 here:
    #0 0x33 in drop /ci/bag.c:4

previously allocated by thread T0 here:
    #0 0x44 in make /ci/bag.c:2
";

const CORE: &str = "Program terminated with signal SIGSEGV, Segmentation fault.
#0  0x11 in Bag::get (this=0x0, f=0x55 <run(int)>) at bag.h:3
3\t  case 1:
(gdb) thread apply all bt

Thread 2 (Thread 0x66 (LWP 8)):
#0  0x22 in poll () from /lib/libc.so.6

Thread 1 (Thread 0x77 (LWP 9)):
#0  0x11 in Bag::get (this=0x0,
    f=0x55 <run(int)>)
    at bag.h:3
#1  std::function<void ()>::operator() (this=0x88) at /usr/include/function.h:5
#2  0x33 in ?? ()
";

const HELGRIND: &str = "==7== Thread #2 was created
==7==    at 0x11: clone (clone.S:76)
==7== Possible data race during read of size 8 at 0x55 by thread #2
==7== Locks held: none
==7==    at 0x22: Bag::get(int) (bag.h:3)
==7==    by 0x33: ??? (in /lib/libc.so.6)
==7== This conflicts with a previous write of size 8 by thread #1
==7==    at 0x44: put (bag.h:4)
==7==  Address 0x55 is 0 bytes inside a block of size 8 alloc'd
==7==    at 0x66: malloc (malloc.c:1)
==7==    by 0x77: make (bag.h:2)
";

fn stack(writes: bool, frames: &[(&str, &str, u32, u32)]) -> Stack {
    let frame =
        |&(function, file, line, column): &(&str, &str, u32, u32)| Frame { function: function.into(), file: file.into(), line, column };
    Stack { frames: frames.iter().map(frame).collect(), writes }
}

#[test]
fn a_race_has_its_two_stacks_only() {
    let frames = [("Bag<int>::put(int (*)(int)) const", "/ci/bag.h", 12, 7), ("main::{lambda()#2}::operator()()", "../main.cpp", 30, 0)];
    assert_eq!(reports(RACE), [Report::Race([stack(true, &frames), stack(false, &[])], None)]);
    let both = [stack(false, &[("Bag::get(int)", "bag.h", 3, 0), ("", "", 0, 0)]), stack(true, &[("put", "bag.h", 4, 0)])];
    assert_eq!(reports(HELGRIND), [Report::Race(both, None)]);
}

#[test]
fn a_use_after_free_is_a_race_only_between_two_threads() {
    let read = stack(false, &[("Bag::get(int, int)", "", 0, 0), ("", "", 0, 0)]);
    assert_eq!(reports(FREED), [Report::Race([read.clone(), stack(true, &[("drop", "/ci/bag.c", 4, 0)])], None)]);
    assert_eq!(reports(&FREED.replace("T1", "T0")), [Report::Threads(Some(read), Vec::new())]);
}

#[test]
fn the_first_thread_of_a_core_file_has_crashed_unless_it_was_only_stopped() {
    let frames = [("Bag::get", "bag.h", 3, 0), ("std::function<void ()>::operator()", "/usr/include/function.h", 5, 0), ("", "", 0, 0)];
    let (first, second) = (stack(false, &frames), stack(false, &[("poll", "", 0, 0)]));
    assert_eq!(reports(CORE), [Report::Threads(Some(first.clone()), vec![second.clone()])]);
    assert_eq!(reports(&CORE.replace("SIGSEGV", "SIGQUIT")), [Report::Threads(None, vec![second, first])]);
}

#[test]
fn a_leak_is_no_report() {
    assert_eq!(reports("Direct leak of 8 byte(s) in 1 object(s) allocated from:\n    #0 0x11 in make /ci/bag.c:2\n"), []);
}

#[test]
fn prefixes_colors_and_repeats_change_nothing() {
    for (before, after) in [("2026-05-01T10:00:00.1Z 12: ", ""), ("> ", "  \r"), ("\x1b[1m\x1b[34m", "\x1b[0m"), ("#14 3.5 ", "\n")] {
        for plain in [RACE, FREED, CORE, HELGRIND] {
            let log: String = plain.lines().map(|line| format!("{before}{line}{after}\n")).collect();
            assert_eq!(reports(&log.repeat(2)), reports(plain), "{before}");
        }
    }
}

#[test]
fn a_copy_from_a_web_page_may_have_other_spaces() {
    assert_eq!(reports(&RACE.replace(' ', "\u{a0}")), reports(RACE));
}

#[test]
fn a_report_that_is_cut_off_does_not_join_the_next() {
    assert_eq!(reports(&format!("  Read of size 1 at 0x1 by thread T1:\n    #0 f a.c:1\n{RACE}")), reports(RACE));
}
