//! Turns a server under a script into a test like any other, whose last argument names a recording of its clients.
//!
//! The recording is first replayed without overlapping requests. If the real test accepts those responses, it is also used to judge the
//! responses of all other executions. If it does not, or a recorded run has not passed, the recording keeps that as a *doubt*, and no search
//! of it is a pass.

use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::os::unix::ffi::{OsStrExt, OsStringExt};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use explorer::protocol::message::sentences;
use explorer::runner::surroundings::Surroundings;
use explorer::runner::watch::Limits;
use traffic::dialog::{Transcript, Verdict};
use traffic::recording::{ARGUMENT, Client, Doubt, MOST_BYTES, MOST_EVENTS, Recording, Runs, Start, What};

use crate::base::error::Failure;
use crate::base::event::{Event, Observer, without_warnings};
use crate::build::gated::Subject;
use crate::check::runner::Runner;
use crate::check::{STEP_TIMEOUT, exploration, plain};
pub use crate::proxy::desk::{doubt, doubt_after_repair};
use crate::proxy::recorder::{self, Take};
use crate::proxy::{Tap, desk, referee, stored};

/// For each try to record a passing run: how long other clients wait while the server answers one.
const PATIENCE: [Duration; 3] = [Duration::ZERO, Duration::from_millis(5), Duration::from_millis(100)];

const ONE_CLIENT: &str = "the command has one client, so it cannot notice a wrong response to concurrent requests\n  \
                          help: send requests from two clients at the same time, and check both responses";

const NOT_STARTED: &str = "the command did not start it, or started it where LD_PRELOAD has no effect";

const CANNOT_JUDGE: &str = "the test does not pass on replayed answers, so it has judged none";

/// A process of a server that has had clients.
#[derive(Clone, Debug)]
pub struct Server {
    /// Its program.
    pub program: PathBuf,
    /// The arguments with which `check` and `fix` explore it, or why its clients cannot be replayed.
    pub arguments: Result<Vec<OsString>, Failure>,
    /// How often they have connected, sent or closed.
    pub requests: usize,
}

/// Runs a command in the sandbox, for at most `limit`, and records the clients of each process of `program`. There is at least one.
pub fn record(
    program: &Path,
    command: &[OsString],
    limit: Duration,
    stop: fn() -> bool,
    observer: Observer<'_>,
) -> Result<Vec<Server>, Failure> {
    let subject = Subject::open(program, &[], &without_warnings(observer))?;
    if !sandbox::is_on() {
        return Err(Failure::usage("--swap: a server's test is repeated many times, which needs the sandbox", "see `atomfix doctor`"));
    }
    let (servers, why) = of(&[subject.own().path.clone()], (command, &Surroundings::default()), limit, stop, observer)?;
    let help = "give a command that starts this very file in the foreground, and then its clients";
    Some(servers).filter(|all| !all.is_empty()).ok_or_else(|| Failure::usage(format!("{}: {why}", program.display()), help))
}

/// The arguments of the server that has had the most requests.
pub fn busiest(servers: Vec<Server>, observer: Observer<'_>) -> Result<Vec<OsString>, Failure> {
    if servers.len() > 1 {
        observer(Event::Warning(&format!(
            "the command starts {} servers, and only the busiest is explored; `atomfix test --swap` takes all",
            servers.len()
        )));
    }
    let best = servers.into_iter().max_by_key(|server| (server.arguments.is_ok(), server.requests));
    best.ok_or_else(|| Failure::usage("no server was recorded", ""))?.arguments
}

/// The servers among these programs that a command starts, and what to say if there is none.
pub(crate) fn of(
    programs: &[PathBuf],
    command: (&[OsString], &Surroundings),
    limit: Duration,
    stop: fn() -> bool,
    observer: Observer<'_>,
) -> Result<(Vec<Server>, String), Failure> {
    let (tap, programs) = (Tap::new()?, Vec::from_iter(programs.iter().flat_map(|program| program.canonicalize())));
    let (Take { recordings, started, .. }, doubt) = passing(&tap, &programs, command, limit, stop)?;
    let end = doubt.as_ref().filter(|doubt| doubt.runs != Runs::Passed).map(|doubt| &doubt.why);
    if let Some(end) = end.filter(|_| !recordings.is_empty() && !stop()) {
        observer(Event::Warning(&format!("{end}; its requests up to there are explored")));
    }
    if recordings.iter().any(has_one_client) {
        observer(Event::Warning(ONE_CLIENT));
    }
    // To judge one server takes a run of all, so answers that have just passed are not judged again.
    let skips_known = recordings.len() > 1 && end.is_none();
    let accepts = |recording: &Recording, played: &Transcript| {
        (skips_known && received(recording.events.iter()) == received(played.events.iter().map(|(_, event)| event)))
            || referee::judge(&tap, recording, played, &stop) == Verdict::Accepted
    };
    let server = |recording: Recording| Server {
        program: OsStr::from_bytes(&recording.server.words[0]).into(),
        requests: recording.events.iter().filter(|event| event.what.is_request()).count(),
        arguments: replayable(
            &accepts,
            Recording { doubt: doubt.clone(), ..recording },
            Limits { whole: Some(limit.max(STEP_TIMEOUT)), step: STEP_TIMEOUT, stop },
            observer,
        ),
    };
    let why = if started == 0 { NOT_STARTED } else { "no client of it was seen" };
    Ok((recordings.into_iter().map(server).collect(), end.map_or_else(|| why.to_owned(), |end| format!("{why}; {end}"))))
}

fn has_one_client(recording: &Recording) -> bool {
    let mut senders = recording.events.iter().filter(|event| matches!(event.what, What::Sends(..))).map(|event| event.what.client());
    senders.next().is_some_and(|first| senders.all(|other| other == first))
}

/// What is wrong with the run that has just ended.
fn fault(tap: &Tap, take: &Take, limit: Duration) -> Option<String> {
    Some(match take.status {
        _ if take.is_full => format!("the recording has reached its limit of {} MiB or {MOST_EVENTS} events", MOST_BYTES >> 20),
        None => format!("the command did not end within {:.0} s", limit.as_secs_f64()),
        Some(status) if status.success() => return None,
        Some(status) => format!("the command fails with {status}{}", tap.last_words().map(|last| format!(" ({last})")).unwrap_or_default()),
    })
}

/// A run that passes, or else the one that has come furthest. There is a doubt unless the first has passed.
fn passing(
    tap: &Tap,
    programs: &[PathBuf],
    (command, surroundings): (&[OsString], &Surroundings),
    limit: Duration,
    stop: fn() -> bool,
) -> Result<(Take, Option<Doubt>), Failure> {
    let Surroundings { folder, variables, .. } = surroundings;
    let start = Start {
        folder: std::path::absolute(folder.as_deref().unwrap_or(".".as_ref())).unwrap_or_default().into_os_string().into_vec(),
        words: command.iter().map(|word| word.as_bytes().to_vec()).collect(),
        variables: variables.iter().map(|(name, value)| [name.as_bytes(), b"=", value.as_bytes()].concat()).collect(),
    };
    let (begin, mut takes) = (Instant::now(), Vec::new());
    for patience in PATIENCE {
        let take =
            recorder::record(tap, programs, (&start, surroundings), patience, &|| stop() || begin.elapsed() > limit).map_err(|error| {
                Failure::usage(
                    format!("{}: cannot be run: {error}", command.first().cloned().unwrap_or_default().display()),
                    "give a command after `--`",
                )
            })?;
        let is_last = take.recordings.is_empty() || take.status.is_none_or(|status| status.success());
        takes.push((fault(tap, &take, limit), take));
        if is_last {
            break;
        }
    }
    let length = |take: &Take| take.recordings.iter().map(|own| own.events.len()).sum::<usize>();
    let doubt = takes[0].0.clone().map(|why| match takes[0].1.status {
        _ if takes.iter().any(|(fault, _)| fault.is_none()) => Doubt { runs: Runs::Passed, why: format!("{why}, though not in every run") },
        Some(status) if !status.success() => Doubt { runs: Runs::Failed, why },
        _ => Doubt { runs: Runs::Unfinished, why },
    });
    Ok((takes.into_iter().max_by_key(|(fault, take)| (fault.is_none(), length(take))).expect("there is a try").1, doubt))
}

/// Stores a recording, and returns the arguments that name it. Clients that do not wait are tried first, since a server's timers are costly.
fn replayable(
    accepts: &dyn Fn(&Recording, &Transcript) -> bool,
    mut recording: Recording,
    limits: Limits,
    observer: Observer<'_>,
) -> Result<Vec<OsString>, Failure> {
    let words = Vec::from_iter(recording.server.words.iter().cloned().map(OsString::from_vec));
    let subject = Subject::open(words[0].as_ref(), &words[1..], &without_warnings(observer))?;
    let (build, name) = (subject.named(), subject.program.file_name().unwrap_or_default().display().to_string());
    let runner = Runner::build(subject, build, &[], limits, observer)?;
    let store = |recording: &Recording| stored::write(&runner.subject.project, recording);
    let naming = |path: &Path| [&words[1..], &[OsString::from_iter([ARGUMENT.as_ref(), path.as_os_str()])]].concat();
    let (mut why, mut best) = ("its responses then differ from the recorded ones, as with TLS or session tokens".to_owned(), None);
    for keeps_time in [false, true] {
        recording.keeps_time = keeps_time;
        let path = store(&recording)?;
        let arguments = naming(&path);
        let run = Runner { arguments: &arguments, ..runner.clone() }.search(&runner.setup().times(1));
        match (run.as_ref().map(|run| run.found.failures.first()), desk::shown(&arguments)) {
            // A real run need not show heap misuse.
            (Ok(Some(found)), _) if exploration::is_failure(found) && !plain::would_show(found) => return Ok(arguments),
            (Ok(Some(found)), _) => {
                let (sources, last) = (runner.sources(), sentences(&found.details).next_back().map(|last| format!("; {last}")));
                let told = format!("{} at {}{}", found.message, exploration::location(found, &sources), last.unwrap_or_default());
                why = format!("it fails with one request at a time: {}", sources.resolve(&told));
            }
            (Ok(None), Some(played)) if accepts(&recording, &played) => {
                return Ok(arguments);
            }
            (Ok(None), Some(played)) => best = best.max(likeness(&recording, &played).map(|share| (share, !keeps_time))),
            (Ok(None), None) => "one execution takes too long".clone_into(&mut why),
            (Err(failure), _) => why = format!("{}; {}", failure.what, failure.next),
        }
        // What cannot be removed only takes room.
        let _ = std::fs::remove_file(path);
    }
    let next = "`check --swap` and `profile --swap` then pause its real threads";
    let (_, is_quick) = best.ok_or_else(|| Failure::usage(format!("{name}: its clients cannot be replayed: {why}"), next))?;
    let doubt = recording.doubt.take().unwrap_or_else(|| Doubt { runs: Runs::Passed, why: CANNOT_JUDGE.to_owned() });
    let guess = if doubt.runs == Runs::Passed { "; its requests may differ from run to run" } else { "" };
    observer(Event::Warning(&format!(
        "{name}: only crashes, hangs and heap misuse are found, since the test does not pass on replayed answers{guess}"
    )));
    Ok(naming(&store(&Recording { judge: None, doubt: Some(doubt), keeps_time: !is_quick, ..recording })?))
}

/// How many clients get a last answer of about the recorded length, if that is most of those that had one.
fn likeness(recording: &Recording, played: &Transcript) -> Option<usize> {
    let recorded = last_answers(recording.events[..recording.before_stop()].iter().map(|event| &event.what));
    let played = last_answers(played.events.iter().map(|(_, event)| &event.what));
    let alike =
        recorded.iter().filter(|&(client, &length)| played.get(client).is_some_and(|own| own.abs_diff(length) <= length / 8)).count();
    (alike * 2 > recorded.len() || recorded.is_empty()).then_some(alike)
}

fn received<'e>(events: impl Iterator<Item = &'e traffic::recording::Event>) -> BTreeMap<Client, Vec<u8>> {
    let mut all = BTreeMap::<_, Vec<u8>>::new();
    for event in events {
        if let What::Receives(client, bytes) = &event.what {
            all.entry(*client).or_default().extend(bytes);
        }
    }
    all
}

fn last_answers<'e>(events: impl Iterator<Item = &'e What>) -> BTreeMap<Client, usize> {
    let (mut lengths, mut current) = (BTreeMap::new(), BTreeMap::<Client, usize>::new());
    for what in events {
        match what {
            What::Sends(client, _) => drop(current.remove(client)),
            What::Receives(client, bytes) => {
                lengths.insert(*client, *current.entry(*client).and_modify(|own| *own += bytes.len()).or_insert(bytes.len()));
            }
            _ => {}
        }
    }
    lengths
}
