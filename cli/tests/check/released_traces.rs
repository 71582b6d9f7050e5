//! Saved traces guide the search, whichever release wrote them and wherever the program's memory lay then. Never regenerate them.

use model::trace::{BLOCK, mix};

use crate::check::sandbox::{Sandbox, check, compiled};

type Block = [u64; BLOCK / 8];

fn blocks(bytes: &[u8]) -> Vec<Block> {
    bytes.as_chunks::<BLOCK>().0.iter().map(|block| std::array::from_fn(|n| u64::from_le_bytes(block.as_chunks().0[n]))).collect()
}

/// A trace of the program in the sandbox.
fn own(sandbox: &Sandbox) -> Vec<Block> {
    check(sandbox, "--strategy predict --save-trace own --max-schedules 2");
    blocks(&std::fs::read(sandbox.path("own")).expect("a trace"))
}

/// The notes of a search from a trace, which must find the failure. The trace gets the subject of the sandbox's program, since the identity
/// of a build depends on its paths.
fn guided_by(sandbox: &Sandbox, mut trace: Vec<Block>) -> Vec<String> {
    trace[0][2] = own(sandbox)[0][2];
    let (end, rest) = trace.split_last_mut().expect("blocks");
    end[2] = rest.iter().flatten().copied().fold(0, mix);
    sandbox.write("saved", trace.iter().flatten().flat_map(|word| word.to_le_bytes()).collect::<Vec<u8>>());
    let result = check(sandbox, "--strategy predict --trace saved");
    sandbox.atomfix(&["replay", &result.failures.first().expect("a failure").schedule]).has(1, &["the same failure"]);
    result.notes
}

#[track_caller]
fn assert_all_reached(notes: &[String], runs: u32) {
    assert!(notes.iter().any(|note| note.ends_with(&format!("; {runs} of {runs} directed runs reached their interleaving"))), "{notes:?}");
}

#[test]
fn a_trace_of_version_2_guides() {
    let notes = guided_by(&compiled(include_str!("golden/app.c")), blocks(include_bytes!("golden/6b490c0e/predict.trace")));
    assert_all_reached(&notes, 10);
    assert!(!notes.iter().any(|note| note.contains("did not follow")), "{notes:?}");
}

/// Its program was compiled under another path, so its sites have other keys too.
#[test]
fn a_trace_of_version_1_guides() {
    let trace = blocks(include_bytes!("../../../explore/predictor/tests/golden/version-1.trace"));
    assert_all_reached(&guided_by(&compiled(include_str!("golden/lost_update.c")), trace), 14);
}

#[test]
fn a_trace_guides_after_all_memory_has_moved() {
    let sandbox = compiled(include_str!("golden/app.c"));
    let mut trace = own(&sandbox);
    trace.iter_mut().map(|[_, _, _, address, ..]| address).filter(|address| **address != 0).for_each(|address| *address += 1 << 20);
    assert_all_reached(&guided_by(&sandbox, trace), 10);
}

#[test]
fn a_trace_that_the_program_does_not_follow_is_named() {
    let notes = guided_by(&compiled(include_str!("golden/lost_update.c")), blocks(include_bytes!("golden/6b490c0e/predict.trace")));
    assert!(notes.iter().any(|note| note.contains("did not follow the saved trace")), "{notes:?}");
}
