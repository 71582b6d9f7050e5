//! The output of `atomfix fix --try`.

use std::path::Path;

use driver::patch::Judged;
use driver::wording::pasted;

use super::check::say;

/// So many calls that lead to a fault are shown.
const CALLS_SHOWN: usize = 4;

pub(crate) fn show(file: &Path, judged: &Judged) {
    let mut text = format!("{}: {}\n", file.display(), if judged.refusals.is_empty() { "verified" } else { "not verified" });
    text.extend(judged.verification.iter().map(|verification| format!("  {verification}\n")));
    let warnings = judged.shown.iter().flat_map(|shown| &shown.warnings).map(|warning| ("warning: ", warning));
    for (weight, refusal) in judged.refusals.iter().map(|refusal| ("", refusal)).chain(warnings) {
        text += &format!("{weight}{}: the patch {}\n", refusal.rule, refusal.message);
        let words = ["at"].into_iter().chain(["called from"; CALLS_SHOWN]);
        text.extend(words.zip(&refusal.lines).map(|(word, line)| format!("  {word} {line}\n")));
    }
    for access in judged.left.iter().flat_map(|bug| &bug.accesses) {
        text += &format!("  t{} {} at {} ({})\n", access.thread, access.action, access.stack[0].place, access.stack[0].function);
    }
    text.extend(
        judged.schedule.iter().map(|path| format!("  to reproduce, build with the patch and run: atomfix replay {}\n", pasted(path))),
    );
    text.extend(
        judged
            .unused
            .iter()
            .map(|path| format!("note: {} is not compiled into this program, so its edits were not judged\n", path.display())),
    );
    say(&text);
}
