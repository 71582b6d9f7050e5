//! The output of `atomfix harden`.

use driver::harden::{Hardened, Options};
use driver::wording::{counted, pasted, readable};

use super::{Detail, infer};

/// Prints what was inferred and injected.
pub(crate) fn show(options: &Options, hardened: &Hardened, detail: Detail) {
    if let Some(inferred) = &hardened.inferred {
        println!("{}{}", infer::summary(inferred), infer::CHECKED);
        if detail == Detail::Full {
            println!("\n{}", readable(&inferred.statistics.to_string()));
        }
    }
    let enabled = hardened.plan.locks.iter().filter(|lock| lock.enabled).count();
    let (locks, operations) = (counted(enabled, "lock"), counted(hardened.operations, "operation"));
    println!("{}: {locks}, {operations} injected", options.output.display());
    println!("certificate {} is in it; what it says: {}", hardened.certificate_hash, hardened.certificate_path.display());
    println!("Next: atomfix check {} -- ARGS", pasted(&options.output));
}
