//! The output of `atomfix replay`.

use driver::replay::{Age, Observed, Replayed, Verdict};

/// Prints the timeline and how the execution ended.
pub(crate) fn show(replayed: &Replayed) {
    print!("{}", replayed.timeline);
    if replayed.age == Age::OfAnotherBuild {
        println!("note: {} was built anew since this schedule was found, and still goes this way", replayed.process.name.display());
    }
    match &replayed.verdict {
        Verdict::Reproduced(observed) => println!("{}the same failure as recorded", failure(observed)),
        Verdict::Different(observed) => println!("{}another failure than recorded", failure(observed)),
        Verdict::Passed => println!("no failure, as recorded"),
        Verdict::Fixed => println!("no failure any more"),
        Verdict::NotReproduced => {}
        Verdict::Diverged(step) => println!("diverged at {step}"),
    }
}

fn failure(observed: &Observed) -> String {
    let details: String = observed.details.iter().map(|detail| format!("  {detail}\n")).collect();
    format!("failure: {}: {}\n  at {}\n{details}", observed.kind, observed.message, observed.location)
}
