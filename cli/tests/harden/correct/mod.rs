//! Hardening does not harm a correct program. Generated programs are hardened by a short run with default flags, and then get a long one.
//!
//! The source of each seed stays in `target/tmp/correct-SEED.c`. Not tested here: how fast the hardened program is.

mod generate;
mod libraries;

use std::fs;

use model::cause::Cause;
use model::plan::{Class, Plan};

use crate::check::sandbox::Sandbox;

/// The seconds after which the long run counts as hung. The original needs a fraction of one.
const LIMIT: u32 = 60;

/// The runtime counts these after a thread has waited 100 ms for a holder that waits itself.
/// `Timeout` is left out, since a busy machine causes it by descheduling the holder of a precaution.
const STALLS: [Cause; 2] = [Cause::Blocked, Cause::Spinning];

/// What hardening does to the program of this seed.
fn harms(seed: usize) -> Vec<String> {
    let (sandbox, source) = (Sandbox::new(), generate::program(seed));
    let kept = format!("{}/correct-{seed}.c", env!("CARGO_TARGET_TMPDIR"));
    fs::write(&kept, &source).expect("a file");
    sandbox.compile("app.c", &source, &["-O2"]);
    let sanitized = sandbox.shell("clang-22 -g -O1 -fsanitize=thread app.c -o tsan; ./tsan >/dev/null; ./tsan long");
    let expected = sandbox.shell("./app long").has(0, &[]).out;
    assert!(sanitized.code == 0 && sanitized.out == expected, "{kept} is not a correct program: {sanitized:?}");

    let hardened = sandbox.shell(&format!("atomfix profile ./app --seed {seed}; atomfix harden ./app -o hard"));
    assert_eq!(hardened.code, 0, "{kept}: {hardened:?}");
    let plan: Plan = toml::from_str(&sandbox.read("app.atomfix/plan.toml")).expect("a plan");
    let mut harms: Vec<_> = plan.of_class(Class::Repair).map(|lock| format!("an always-on repair of {}", lock.variable)).collect();

    let run = sandbox.shell(&format!("ATOMFIX_OPTIONS=stats=1 timeout {LIMIT} ./hard long"));
    if run.code != 0 || run.out != expected {
        harms.push(format!("expected {expected:?}, but got {run:?} (code 124 is a hang)"));
    }
    let is_stall = |line: &&str| STALLS.iter().any(|cause| line.contains(&format!(": {} ", cause.name())));
    harms.extend(run.err.lines().filter(is_stall).map(|line| format!("a stall: {line}")));
    harms.iter().map(|harm| format!("{kept}: {harm}")).collect()
}

fn check(seeds: impl Iterator<Item = usize>) {
    let harms: Vec<_> = seeds.flat_map(harms).collect();
    assert!(harms.is_empty(), "{}", harms.join("\n"));
}

#[test]
fn generated_programs_keep_their_results_and_get_no_repair() {
    // With 0.5.0 these get needless repairs, and one hangs.
    check(3..6);
}

#[test]
fn more_generated_programs_keep_their_results_and_get_no_repair() {
    check((0..3).chain(6..27));
}
