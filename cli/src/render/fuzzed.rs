//! The output of `atomfix check --swap`.

use driver::profile::{Options, Positions, Profiled};
use driver::wording::{counted, pasted};

use super::Detail;
use super::check::{say, show_rest};

/// Failing runs in the brief form.
const FAILURES_SHOWN: usize = 4;

pub(crate) fn show(options: &Options, Profiled { tally, fuzzed, program, .. }: &Profiled, detail: Detail) {
    let verdict = if tally.failed.is_empty() { "no failure found (incomplete search)" } else { "the command failed" };
    println!("{}: {verdict}\n  assetfuzzer on real threads: {}", options.program.display(), tally.outcome());
    let (tried, all) = (fuzzed.candidates - fuzzed.left, counted(fuzzed.candidates, "prediction"));
    println!("  note: tried {tried} of {all}; the predicted interleaving occurred in {}", fuzzed.created.len());
    let positions = Positions::new(program);
    for (ending, traps) in fuzzed.failures.iter().take(detail.room(FAILURES_SHOWN)) {
        println!("\nerror: a directed run failed ({ending})");
        traps.iter().for_each(|trap| say(&format!("  {}\n", positions.pause(trap))));
    }
    show_rest(fuzzed.failures.len().saturating_sub(detail.room(FAILURES_SHOWN)), "more failed run");
    if !tally.failed.is_empty() {
        println!(
            "\nReal threads leave no schedule to replay. The profile has the failed runs. Next: atomfix harden {} -o OUT",
            pasted(&options.program)
        );
    }
}
