//! The output of `atomfix migrate` and `atomfix replay --emit-test`: a diff on stdout, and a summary on stderr.

use driver::migrate::{Diff, Emitted, Migrated, Options};
use driver::wording::{counted, pasted};

use super::Detail;
use super::paths::relative;

/// Kept sleeps in the brief form.
const SHOWN: usize = 12;

pub(crate) fn show(options: &Options, migrated: &Migrated, detail: Detail) {
    print!("{}", migrated.diff.text);
    let kept: Vec<_> = migrated.sleeps.iter().filter_map(|sleep| Some((&sleep.location, sleep.kept.as_ref()?))).collect();
    let replaced = migrated.sleeps.len() - kept.len();
    let verified = if replaced > 0 { format!("; the new test passed {}", counted(options.verify_runs, "run")) } else { String::new() };
    eprintln!("replaced {replaced} of {}{verified}", counted(migrated.sleeps.len(), "sleep"));
    kept.iter().take(detail.room(SHOWN)).for_each(|(location, why)| eprintln!("{}", relative(&format!("  kept {location}: {why}"))));
    if kept.len() > detail.room(SHOWN) {
        eprintln!("  and {} more (-v shows all)", kept.len() - SHOWN);
    }
    if replaced > 0 {
        show_next(&migrated.diff);
    }
}

pub(crate) fn show_emitted(emitted: &Emitted) {
    print!("{}", emitted.diff.text);
    if let Some(failure) = &emitted.failure {
        let (orderings, runs) = (counted(emitted.orderings, "ordering"), counted(emitted.runs, "run"));
        eprintln!("with {orderings}, the test failed {} of {runs} on real threads: {failure}", emitted.failed);
        if emitted.failed < emitted.runs {
            eprintln!("  note: these orderings do not always trigger the failure, so one passing run proves nothing");
        }
        show_next(&emitted.diff);
    }
}

fn show_next(diff: &Diff) {
    let is_here = std::env::current_dir().is_ok_and(|here| here == diff.root);
    let folder = if is_here { String::new() } else { format!(" -d {}", pasted(&diff.root)) };
    eprintln!("Next: apply the diff with `patch -p1{folder}`, and build with `pkg-config --cflags --libs atomfix-test`");
}
