//! Explores a profiled server by replaying its recorded clients concurrently under the gate. Failures are repaired like those of `check`.
//!
//! Write-write races are added to the profile, as in a profiling run. A read-write race counts only if it causes a failure. If the search
//! finds nothing, and only then, interleavings are also forced by pausing real threads under the real test, which may check more than
//! responses, such as a log.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::time::{Duration, Instant};

use explorer::runner::surroundings::Surroundings;
use explorer::runner::watch::Limits;
use model::ids::SiteKey;
use model::observation::Observations;
use model::operation::Effect;
use model::pair::Meeting;
use model::profile::Run;
use model::report::{Build, CheckResult};
use traffic::dialog::ENV_SAME_ANSWERS;

use super::recorded::{Recorded, explore_invocations};
use crate::base::error::Failure;
use crate::base::event::{Event, Observer, without_warnings};
use crate::build::gated::Subject;
use crate::check::runner::Runner;
use crate::check::{STEP_TIMEOUT, conclusion};
use crate::profile::options::{LEAST_RUNS, Options};
use crate::profile::stage::{Profiled, profile_forcing_if};
use crate::project::Project;
use crate::proxy::desk;
use crate::repair::stored::repair_stored_or_warn;
use crate::suite::races;
use crate::{infer, servers};

/// As [`profile`](crate::profile()), and then explores the processes that its command has started. If `swap` shows the program to be a
/// server, its clients are explored for `time` instead. It then gets a profile even if no recorded run has passed.
pub fn profile_with_clients(
    options: &Options,
    time: Duration,
    stop: fn() -> bool,
    observer: Observer<'_>,
) -> Result<(Profiled, Option<Recorded>), Failure> {
    let is_due =
        options.swap && !options.tree && !options.paper && options.duration.is_none() && options.runs.is_none_or(|runs| runs >= LEAST_RUNS);
    let warn = |what: &str, failure: &Failure| observer(Event::Warning(&format!("{what}: {}", failure.what)));
    let search = |is_stored: bool| {
        let served = (is_due && sandbox::is_on() && !stop()).then(|| explore(options, time, stop, observer));
        let served = served.and_then(|done| done.inspect_err(|failure| warn("its clients were not explored", failure)).ok());
        served.filter(|done| done.explored > 0).or_else(|| {
            let done = is_stored.then(|| explore_invocations(options, time, stop, observer))?;
            done.inspect_err(|failure| warn("warning: no experiments were made", failure)).ok()?
        })
    };
    // Pauses on real threads would spend their time on the same failure.
    let is_settled = |own: &Recorded| if own.has_clients { !own.failed.is_empty() } else { !own.repaired.added.is_empty() };
    let mut done = None;
    let mut profiled = profile_forcing_if(options, observer, || options.forces && !done.insert(search(true)).iter().any(is_settled))?;
    let mut found = done.unwrap_or_else(|| search(profiled.stored.is_ok()));
    let Some(mut done) = found.take_if(|done| done.has_clients) else { return Ok((profiled, found)) };
    let project = Project::open(&options.program, &|_| ())?;
    project.take_invocations();
    project.take_tests();
    if !done.failed.is_empty() {
        profiled.stored = profiled.stored.or_else(|_| project.add_to_profile(&profiled.tally.observations));
    }
    if profiled.stored.is_ok() && !done.races.is_empty() {
        project.change_profile(|profile| add_races(profile, &done.races))?;
    }
    if !done.failed.is_empty() {
        done.repaired = repair_stored_or_warn(&infer::Options::new(&options.program), stop, observer)?;
    }
    let is_left = !done.repaired.left.is_empty();
    done.doubt =
        done.doubt.take().or_else(|| is_left.then(|| "no run of the command has passed, and a failure is not repaired".to_owned()));
    done.doubt.take_if(|_| profiled.tally.observations.passing().next().is_some());
    Ok((profiled, Some(done)))
}

/// Adds races to the runs that have made one of their accesses.
fn add_races(profile: &mut Observations, races: &BTreeSet<[SiteKey; 2]>) {
    for run in profile.runs.values_mut().map(|observed| &mut observed.run) {
        for race in races {
            // A store has its own key, and a call one for each effect.
            let [one, other] = race.map(|site| if run.sites.contains_key(&site) { site } else { Effect::Write.of(site) });
            add_racing_write(run, one, other);
            add_racing_write(run, other, one);
        }
    }
}

/// The read of the same update counts too, as it would for the recorder.
fn add_racing_write(run: &mut Run, write: SiteKey, rival: SiteKey) {
    let mut sites = vec![write];
    for (pair, seen) in run.pairs.iter_mut().filter(|(pair, _)| pair.second == write) {
        seen.shared = seen.shared.max(1);
        let is_update = (pair.head, pair.tail) == (pair.first, write) && run.sites.get(&pair.first).is_some_and(|first| !first.rw.writes());
        sites.extend(is_update.then_some(pair.first));
    }
    for site in sites {
        let Some(seen) = run.sites.get_mut(&site) else { continue };
        seen.shared = seen.shared.max(1);
        run.met.insert((site.min(rival), site.max(rival)), Meeting::Unordered);
    }
}

fn explore(options: &Options, time: Duration, stop: fn() -> bool, observer: Observer<'_>) -> Result<Recorded, Failure> {
    let (servers, _) =
        servers::of(&[capture::find::real_file(&options.program)], (&options.arguments, &Surroundings::default()), time, stop, observer)?;
    let replayable = servers.into_iter().filter_map(|own| own.arguments.inspect_err(|why| observer(Event::Warning(&why.to_string()))).ok());
    let (all, begin, mut done) = (Vec::from_iter(replayable), Instant::now(), Recorded { has_clients: true, ..Recorded::default() });
    for (number, arguments) in all.iter().enumerate().take_while(|_| !stop()) {
        let whole = Some(time.saturating_sub(begin.elapsed()).div_f64((all.len() - number) as f64));
        let result =
            search(options, (number, arguments), Limits { whole, step: STEP_TIMEOUT, stop }, &without_warnings(observer), &mut done)?;
        (done.explored, done.schedules) = (done.explored + usize::from(result.schedules > 0), done.schedules + result.schedules);
        done.doubt = done.doubt.take().or_else(|| desk::unexplained(arguments));
        for failure in result.failures {
            let how = format!("{} at {}: {}", failure.kind, failure.location, failure.message);
            match done.failed.iter().any(|(_, known)| *known == how) {
                true => drop(std::fs::remove_file(failure.schedule)),
                false => done.failed.push((format!("atomfix replay {}", crate::base::wording::pasted(failure.schedule.as_ref())), how)),
            }
        }
    }
    Ok(done)
}

fn search(
    options: &Options,
    (number, arguments): (usize, &[OsString]),
    limits: Limits,
    observer: Observer<'_>,
    done: &mut Recorded,
) -> Result<CheckResult, Failure> {
    let mut runner = Runner::build(Subject::open(&options.program, arguments, observer)?, Build::Original, arguments, limits, observer)?;
    runner.setup.strategy.seed = options.seed.unwrap_or(0);
    let surroundings = Surroundings::of(None, vec![(ENV_SAME_ANSWERS.into(), "1".into())]);
    let folder = runner.subject.project.subfolder(&format!("tests/server-{}", number + 1))?;
    runner.subject.project.store_surroundings(&folder, &surroundings)?;
    let ([searched, found], sources) = (races::beside_search(&runner.inside(surroundings))?, runner.sources());
    let writes = races::of_writes(&runner, found, &sources)?;
    done.racing_writes.extend(writes.iter().flatten().filter_map(|&site| sources.position(Effect::Write.of(site))).map(str::to_owned));
    done.races.extend(writes);
    let concluded = conclusion::conclude_in(&folder, &runner, runner.setup.strategy.name.to_string(), &searched, &sources);
    concluded.stored.map(|()| concluded.result)
}
