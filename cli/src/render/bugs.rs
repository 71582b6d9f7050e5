//! The results of `fix` as JSON. `docs/schemas/fix.json` describes them; fields may be added, never changed.

use std::path::Path;

use driver::fix::Options;
use driver::patch::Judged;
use report::bugs::{Bug, Diagnosed, Verdict};
use serde_json::{Value, json};

pub(crate) fn diagnosed(options: &Options, diagnosed: &Diagnosed) -> Value {
    let bugs: Vec<Value> = diagnosed.bugs.iter().map(|own| bug(own, &diagnosed.root)).collect();
    json!({ "program": options.infer.program.to_string_lossy(), "bugs": bugs })
}

pub(crate) fn judged(options: &Options, file: &Path, judged: &Judged) -> Value {
    let bug = |own: &Bug| bug(own, Path::new(""));
    json!({
        "program": options.infer.program.to_string_lossy(),
        "bugs": judged.bug.iter().map(bug).collect::<Value>(),
        "tried": {
            "file": file.to_string_lossy(),
            "verified": judged.refusals.is_empty(),
            "verification": judged.verification,
            "refusals": judged.refusals,
            "shown": judged.shown,
            "failure": judged.left.as_ref().map(bug),
            "schedule": judged.schedule.as_deref().map(Path::to_string_lossy),
            "unused_files": judged.unused.iter().map(|path| path.to_string_lossy()).collect::<Value>(),
        },
    })
}

fn bug(bug: &Bug, root: &Path) -> Value {
    let verdict = |own: &Verdict| json!({ "title": own.title, "verified": own.refusals.is_empty(), "refusals": own.refusals, "diff": own.diff(root) });
    json!({
        "kind": bug.kind,
        "location": bug.location,
        "interleaving": bug.accesses,
        "uses": bug.uses,
        "candidates": bug.candidates.iter().map(verdict).collect::<Value>(),
        "patch": bug.patch.as_ref().map(|patch| json!({ "message": patch.message(), "diff": patch.diff(root), "shown": patch.shown })),
        "reasons": bug.reasons,
    })
}
