//! Profiles `./app`, hardens it as `./app.hard`, and counts the failures of both builds.
#![expect(clippy::print_stdout, reason = "the example shows its results")]

use atomfix_driver::{Event, Failure, check, experiment, harden, profile};

fn main() -> Result<(), Failure> {
    let observer = |event: Event<'_>| {
        if let Event::Warning(text) = event {
            println!("warning: {text}");
        }
    };
    let options = profile::Options::new("./app");
    let profiled = profile(&options, &observer)?;
    experiment(&options, &profiled, || false, &observer)?;
    profiled.stored?;
    let hardened = harden(&harden::Options::new("./app", "./app.hard"), &observer)?;
    println!("locks: {}", hardened.plan.locks.len());

    let checked = check(&check::Options { max_schedules: Some(100_000), ..check::Options::new("./app.hard") }, &observer)?;
    for build in &checked.builds {
        println!("failures in the {} build: {}", build.result.build, build.result.failures.len());
    }
    checked.finished
}
