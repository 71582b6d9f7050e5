//! What the kernel's random numbers are is a choice of the schedule.

use crate::check::sandbox::{Sandbox, check, compiled};

const DRAWS: &str = r#"#include <assert.h>
#include <fcntl.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>
int main(int count, char **words) {
  unsigned char key = 0;
  if (!strcmp(words[1], "call")) getrandom(&key, 1, 0);
  if (!strcmp(words[1], "device")) assert(read(open("/dev/urandom", O_RDONLY), &key, 1) == 1);
  assert(count == 2 || key % 4 != words[2][0] - '0');
}
"#;

#[test]
fn a_failure_that_needs_a_key_is_found_and_replayed_and_no_such_search_is_complete() {
    let sandbox = compiled(DRAWS);
    for (source, strategy, key) in [("call", "portfolio", 0), ("call", "dpor -j 2", 1), ("device", "dfs", 2), ("device", "pos", 3)] {
        let result = check(&sandbox, &format!("--strategy {strategy} --max-schedules 200 -- {source} {key}"));
        assert!(matches!(&result.failures[..], [failure] if failure.count < result.schedules), "{source} {strategy}: {result:?}");
        sandbox.atomfix(&["replay", &result.failures[0].schedule]).has(1, &["the same failure as recorded"]);
    }
    let [drawn, none] = ["call", "none"].map(|source| check(&sandbox, &format!("-- {source}")));
    assert!(!drawn.complete && drawn.notes.iter().any(|note| note.starts_with("random numbers:")), "{drawn:?}");
    assert!(none.complete, "{none:?}");
}

#[test]
fn a_failure_that_needs_a_number_of_random_device_replays() {
    let sandbox = Sandbox::new();
    sandbox.write("main.cpp", "#include <cassert>\n#include <random>\nint main() { assert(std::random_device()() % 16 != 5); }\n");
    sandbox.shell("atomfix c++ -g -pthread main.cpp -o app; atomfix check ./app --max-schedules 200").has(1, &["failure: assert"]);
    sandbox.shell("atomfix replay app.atomfix/schedules/*.schedule").has(1, &["the same failure as recorded"]);
}
