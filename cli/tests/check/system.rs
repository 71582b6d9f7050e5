//! The gate's model of the kernel and of glibc's own threads, against the real ones.

use crate::check::ordinary::built;
use crate::check::sandbox::compiled;

#[test]
fn seeded_sequences_of_calls_give_the_results_of_the_real_kernel() {
    let sandbox = built("kernel_calls.c", &["-w"]);
    let compare = |seed: u32| {
        format!("atomfix check ./app --no-sandbox --strategy random --max-schedules 2 --max-steps 400000 --until-failure -- compare {seed}")
    };
    for seed in 0..4 {
        sandbox.shell(&format!("./app record {seed} && {}", compare(seed))).has(0, &["no failure found"]);
    }
    assert!(sandbox.read("journal").contains("waits"));
    sandbox.shell(&compare(0)).has(1, &["abort"]);
}

#[test]
fn threads_that_libc_starts_are_explored() {
    let sandbox = built("libc_threads.c", &["-w"]);
    for way in ["resolve", "suspend", "poll", "notify", "timer"] {
        let test = "atomfix test ./app --max-schedules 100 --timeout 250";
        let said = sandbox.shell(&format!("{test} --races -- {way}")).has(0, &["PASS"]);
        assert!(!said.out.contains("sampled"), "{}", said.out);
        sandbox.shell(&format!("{test} -- {way} lost")).has(1, &["FAIL", "count == 2"]);
    }
}

#[test]
fn either_end_of_a_fifo_waits_for_a_child_process() {
    let sandbox = compiled(
        "#include <fcntl.h>\n#include <sys/stat.h>\n#include <unistd.h>
int main(int count, char **words) { unlink(\"fifo\"), mkfifo(\"fifo\", 0600); int is_child = !fork();
  if (is_child) usleep(100000);
  return open(\"fifo\", is_child == (count > 1) ? O_RDONLY : O_WRONLY) < 0; }\n",
    );
    for end in ["", "writes"] {
        sandbox.shell(&format!("atomfix check ./app --max-schedules 1 -- {end}")).has(0, &["no failure found"]);
    }
}
