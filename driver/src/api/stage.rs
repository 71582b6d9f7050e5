//! `api` from start to end: chooses the types or reads the written scenarios, has them tested, and writes the reports.

use std::path::{Path, PathBuf};

use super::clock::Clock;
use super::compiler::folder;
use super::conclusion::Context;
use super::options::Options;
use super::outcome::{Tested, TestedType};
use super::{generated, header, tree, written};
use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::check::Job;
use crate::coverage::Meter;
use crate::project::settings::Settings;
use crate::suite::reports;

/// Generates and explores concurrent tests of a header's or a build directory's types. `ended` gets each result as soon as it is final.
pub fn api(options: &Options, observer: Observer<'_>, ended: &dyn Fn(&TestedType)) -> Result<Tested, Failure> {
    let (suite, mut clock, meter) = (&options.suite, Clock::start(options), Meter::default());
    reports::refuse_unfit(suite)?;
    std::fs::metadata(&suite.target)
        .map_err(|error| Failure::usage(format!("{}: {error}", suite.target.display()), "name a header or a build directory"))?;
    let settings = &Settings::find(options.config.as_deref(), &suite.target)?;
    let job = suite.cluster.as_ref().and_then(|cluster| Job::from_environment(cluster.shards));
    let (rules, root) = (&settings.api_rules(), &folder(&job.as_ref().map_or_else(|| root(&suite.target), |job| job.file("atomfix")))?);
    observer(Event::Building);
    let (types, finished) = if options.scenarios.is_empty() {
        let library = if suite.target.is_dir() { tree::library(options, root, observer)? } else { header::library(options, root)? };
        let context = Context { options, compiler: &library.compiler, rules, meter: &meter, root };
        generated::test(context, &library, (settings, job.as_ref(), &clock), observer, ended)?
    } else {
        let (compiler, flags) = &written::library(options, root)?;
        let (context, all) = (Context { options, compiler, rules, meter: &meter, root }, &options.scenarios);
        let test = |(at, file): (usize, &PathBuf)| written::test(context, file, flags, &mut clock, all.len() - at).inspect(ended);
        (all.iter().enumerate().map(test).collect::<Result<_, _>>()?, Ok(()))
    };
    let measured = suite.measures_coverage().then(|| meter.finish(&suite.target)).transpose();
    let mut tested = Tested { time: types.iter().map(|tested| tested.time).sum(), types, coverage: None, finished: Ok(()) };
    let measured = measured.map(|coverage| tested.coverage = coverage);
    tested.finished = finished.and(measured).and(if job.is_none() { reports::write(suite, &tested) } else { Ok(()) });
    Ok(tested)
}

/// A header may lie in a folder that is not the user's, so its files go to the working folder.
fn root(target: &Path) -> PathBuf {
    if target.is_dir() {
        target.join("api.atomfix")
    } else {
        Path::new(target.file_name().unwrap_or_default()).with_added_extension("atomfix")
    }
}
