//! What reaches an explored program from outside: its input, and answers that take time.

use crate::sandbox::Sandbox;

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
    sandbox.shell("atomfix check ./app --timeout 0.5 -- child").has(0, &["stopped after 0.5 s"]);
    sandbox.shell("atomfix check ./app --timeout 0.5").has(0, &["./app: no result"]);
}
