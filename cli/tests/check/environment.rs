//! What reaches an explored program from outside: its input, and answers that take time.

use crate::check::sandbox::{LOST_UPDATE, Sandbox};

#[test]
fn a_time_limit_during_a_wait_for_a_child_or_a_client_is_no_deadlock() {
    let sandbox = Sandbox::new();
    let source = r#"#include <stdlib.h>
#include <sys/socket.h>
int main(int count, char **words) {
  if (count > 1) return system("sleep 1");
  struct sockaddr name = {AF_UNIX, "socket"};
  int s = socket(AF_UNIX, SOCK_STREAM, 0);
  return bind(s, &name, sizeof name) || listen(s, 1) || accept(s, 0, 0) < 0;
}
"#;
    sandbox.compile("app.c", source, &[]);
    // On a busy machine the child may outlast the grace period, and then no schedule ends.
    sandbox.shell("atomfix check ./app --timeout 0.5 -- child || test $? = 4").has(0, &["stopped after 0.5 s"]);
    sandbox.shell("atomfix check ./app --timeout 0.5").has(4, &["./app: no result"]);
}

#[test]
fn every_execution_reads_the_same_standard_input() {
    let sandbox = Sandbox::new();
    let source = LOST_UPDATE.replace("main(void) {", "main(void) { char go; if (read(0, &go, 1) != 1) return 0;");
    sandbox.compile("app.c", &source, &[]);
    sandbox.write("input", "y");
    let replay = "atomfix replay ./app.atomfix/schedules/original-1-assert.schedule < input";
    for options in ["", "--driver exec", "-j 2 --checkpoint saved"] {
        let script = format!("atomfix check ./app --strategy dpor {options} < input");
        sandbox.shell(&script).has(1, &["covering all sequentially consistent schedules\n", replay]);
    }
    sandbox.shell(replay).has(1, &["the same failure as recorded"]);
    sandbox.shell("atomfix check ./app --strategy dpor --checkpoint saved < app.c").has(2, &["another standard input"]);
    sandbox.shell("atomfix check ./app --require-complete").has(0, &[]);
    let piped = "mkfifo pipe; exec 3<> pipe; echo y >&3; atomfix check ./app --require-complete <&3";
    sandbox.shell(piped).has(4, &["standard input is a pipe"]);
}
