//! `infer --explain`: why a line has a lock, or none.

use crate::sandbox::Sandbox;

#[test]
fn each_line_gets_its_reason_and_nothing_is_written() {
    let sandbox = Sandbox::with_project();
    for (arguments, words) in [
        ("main.c:22", "conflicts with main.c:23 (append)"),
        ("main.c:23", "enforced by lock0"),
        ("main.c:23", "; evidence: "),
        ("main.c:32", "no lock: no pair that can be interleaved begins or ends at this call"),
        ("main.c:45", "no lock: other threads only read this memory, or synchronization orders their accesses"),
    ] {
        let out = sandbox.succeed(&format!("infer ./app --explain {arguments}"));
        assert!(out.contains(words), "{arguments}: {out}");
    }
    for place in ["main.c:10", "other.c:22", "main.c"] {
        let said = sandbox.script(&format!("exec \"$ATOMFIX\" infer ./app --explain {place}"));
        assert!(said.code == 2 && said.err.contains(&format!("--explain {place}: ")) && said.err.contains("help: "), "{said:?}");
    }
    sandbox.check_untouched(&[]);
}
