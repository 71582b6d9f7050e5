//! The output of `atomfix fix`: the verdict, the constraints that it took, and the reason for each failure that is left.

use driver::fix::{Fixed, Options};
use driver::wording::{counted, pasted};
use explorer::compare;

use super::check::{change, say, show_alike, show_rest, show_search, verdict};
use super::gains::Limits;
use super::summary::{Rank, Summary};
use super::{Detail, failure, infer};

/// Lost outcomes in the brief form.
const OUTCOMES_SHOWN: usize = 3;

pub(crate) fn show(options: &Options, fixed: &Fixed, limits: &Limits, detail: Detail) {
    let (before, after) = (&fixed.before.result, &fixed.after.result);
    say(&format!("{}{}\n", verdict(&fixed.after), change(before, &fixed.after)));
    show_search(&fixed.after, &[], detail);
    for added in &fixed.added {
        say(&format!("added: {}\n  against {}\n", added.summary, added.failure));
    }
    // A search that ended at its first failure has seen few outcomes.
    let lost: Vec<_> = compare::missing(before, after).filter(|_| after.failures.is_empty() || after.complete).collect();
    let fate = if after.complete { "forbidden now" } else { "no longer seen" };
    lost.iter().take(detail.room(OUTCOMES_SHOWN)).for_each(|outcome| println!("passing outcome {fate}: {:?}", outcome.text));
    show_rest(lost.len().saturating_sub(detail.room(OUTCOMES_SHOWN)), "more outcome");
    for bug in fixed.after.bugs() {
        for (&index, why) in bug.iter().take(detail.room(1)).filter_map(|index| Some((index, fixed.left.get(*index)?))) {
            let details: String =
                fixed.after.diagnoses[index].details.iter().take(detail.room(4)).map(|line| format!("  {line}\n")).collect();
            say(&format!("\n{}{details}  not repaired: {why}\n", failure::short(&fixed.after, index)));
        }
        show_alike(&fixed.after, &bug, detail);
    }
    if let Some((path, why)) = options.schedule.as_ref().zip(fixed.given) {
        println!("\n{}: not repaired: {why}", path.display());
    }
    let out = &mut Summary::new(detail);
    if let Some(inferred) = &fixed.hardened.inferred {
        infer::show_plan(out, &driver::infer::repaired_failures(&options.infer.program, inferred), inferred, &fixed.hardened.plan, limits);
    }
    let kept = format!("`atomfix harden` keeps the {} from now on.", counted(fixed.added.len(), "added constraint"));
    out.extend(Rank::Remark, (!fixed.added.is_empty()).then_some(kept));
    out.add(Rank::Result, format!("Next: atomfix report {} -o report.html", pasted(&options.infer.program)));
}
