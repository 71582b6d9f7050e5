//! Answers the gate while it explores a server (`traffic::dialog`).
//!
//! One command searches a recording many times, so this caches the test's verdicts and which windows of overlapped requests have failed.
//! It also knows why a search without a failure is no pass.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::io::{self, BufRead, BufReader, Write};
use std::ops::Range;
use std::os::unix::net::UnixListener;
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicUsize};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use explorer::runner::process::Program as Process;
use explorer::runner::watch::Explored;
use model::ids::fnv1a_from;
use model::report::FailureKind;
use rustix::net::{Shutdown, SocketType};
use sandbox::Network;
use traffic::dialog::{ENV_FOLDER, Purpose, Transcript, Verdict};
use traffic::plan::{Partner, Plan, Window};
use traffic::recording::{Event, Recording, Runs};

use super::tap::{Tap, listen};
use super::{referee, stored};
use crate::base::error::Failure;
use crate::base::input;
use crate::base::starts::{self};
use crate::base::wording::counted;

#[derive(Default)]
struct Memory {
    recording: Arc<Recording>,
    failed: BTreeSet<Window>,
    /// By the hash of a transcript. A rejection comes with the last line that the test printed.
    verdicts: BTreeMap<u64, (Verdict, Option<String>)>,
    shown: Option<Transcript>,
    /// What the test said last when it first rejected answers in the current run.
    complaint: Option<String>,
    /// Whether a schedule of any build has failed.
    has_failed: bool,
    /// The build that was searched last, and the most sets of answers that one of its searches has left without a verdict.
    unjudged: (String, usize),
}

fn memories() -> MutexGuard<'static, BTreeMap<PathBuf, Memory>> {
    static ALL: Mutex<BTreeMap<PathBuf, Memory>> = Mutex::new(BTreeMap::new());
    ALL.lock().unwrap_or_else(PoisonError::into_inner)
}

fn with<T>(path: &Path, work: impl FnOnce(&mut Memory) -> T) -> T {
    work(memories().entry(path.to_owned()).or_default())
}

/// What the clients did in the last run with these arguments that had one execution.
pub(crate) fn shown(arguments: &[OsString]) -> Option<Transcript> {
    with(starts::recording(arguments)?, |memory| memory.shown.take())
}

/// The steps that the overlapped requests took in that run, by index.
pub(crate) fn window(arguments: &[OsString]) -> Option<Range<usize>> {
    let shown = shown(arguments).filter(|shown| !shown.window.is_empty())?;
    let step = |event: usize| shown.events.get(event).and_then(|(step, _)| usize::try_from(*step).ok()).unwrap_or(usize::MAX);
    Some(step(shown.window.start)..step(shown.window.end))
}

fn recording(path: &Path) -> Result<Arc<Recording>, Failure> {
    let known = Some(with(path, |memory| Arc::clone(&memory.recording))).filter(|known| !known.events.is_empty());
    known.map_or_else(|| stored::read(path).map(Arc::new), Ok)
}

/// Why a server with these arguments has not passed, though its last search has found no failure.
pub fn doubt(arguments: &[OsString]) -> Option<String> {
    let path = starts::recording(arguments)?;
    recorded_doubt(path).or_else(|| unjudged(path))
}

/// The same after a repair.
pub fn doubt_after_repair(arguments: &[OsString]) -> Option<String> {
    unexplained(arguments).or_else(|| unjudged(starts::recording(arguments)?))
}

/// The recording's doubt, unless a failure that was found explains it. For that the command has to pass on some answers.
pub(crate) fn unexplained(arguments: &[OsString]) -> Option<String> {
    let path = starts::recording(arguments)?;
    let can_pass = |own: Arc<Recording>| own.judge.is_some() || own.doubt.iter().all(|doubt| doubt.runs == Runs::Passed);
    if with(path, |memory| memory.has_failed) && recording(path).is_ok_and(can_pass) { None } else { recorded_doubt(path) }
}

/// Whether these are the arguments of a server whose command has failed, and has never passed.
pub(crate) fn always_fails(arguments: &[OsString]) -> bool {
    let own = starts::recording(arguments).and_then(|path| recording(path).ok());
    own.is_some_and(|own| own.doubt.as_ref().is_some_and(|doubt| doubt.runs == Runs::Failed))
}

fn recorded_doubt(path: &Path) -> Option<String> {
    recording(path).map_or_else(|failure| Some(failure.what), |own| Some(own.doubt.as_ref()?.why.clone()))
}

fn unjudged(path: &Path) -> Option<String> {
    let sets = Some(with(path, |memory| memory.unjudged.1)).filter(|&count| count > 0).map(|count| counted(count, "new set"))?;
    Some(format!("the test gave no verdict on {sets} of answers: it was too slow, hung or sent other requests"))
}

/// Calls `run`, which starts the `process` of a `build` once. It gets the surroundings that these arguments need.
pub(crate) fn attending(
    arguments: &[OsString],
    build: &str,
    mut process: Process,
    run: impl FnOnce(&Process) -> Result<Explored, Failure>,
) -> Result<Explored, Failure> {
    let Some(path) = starts::recording(arguments) else { return run(&process) };
    let (recording, folder, unjudged) = (recording(path)?, input::scratch()?, AtomicUsize::new(0));
    let listener = listen(folder.path(), SocketType::STREAM).map(UnixListener::from);
    let listener = listener.map_err(|error| Failure::usage(format!("no temporary socket: {error}"), "set TMPDIR to a local folder"))?;
    let is_over = AtomicBool::new(false);
    process.surroundings = process.surroundings.on(Network::Own).keeping(folder.path());
    process.surroundings.variables.push((ENV_FOLDER.into(), folder.path().into()));
    let mut explored = std::thread::scope(|scope| {
        // It ends with an error when the gate does.
        scope.spawn(|| answer(&listener, path, &recording, &unjudged, &|| is_over.load(Relaxed)));
        let explored = run(&process);
        is_over.store(true, Relaxed);
        let _ = rustix::net::shutdown(&listener, Shutdown::Both);
        explored
    })?;
    let complaint = with(path, |memory| memory.complaint.take());
    if let Some(rejected) = explored.found.failures.iter_mut().find(|found| found.kind == FailureKind::Assert && found.site.is_none()) {
        rejected.details.extend(complaint.map(|words| format!("the test says: {words}").into()));
    }
    let failures = explored.found.failures.iter().filter(|found| !matches!(found.kind, FailureKind::DataRace | FailureKind::StepLimit));
    with(path, |memory| memory.has_failed |= failures.clone().next().is_some());
    let windows = failures.filter_map(|found| Some(Plan::from_words(&found.steps.first()?.picks, recording.events.len())?.window));
    with(path, |memory| memory.failed.extend(windows.filter(|window| window.partner != Partner::None)));
    with(path, |memory| memory.recording = recording);
    // A single execution is not judged.
    if explored.counts.executions() > 1 || unjudged.load(Relaxed) > 0 {
        with(path, |Memory { unjudged: (last, most), .. }| {
            *most = unjudged.into_inner().max(if last == build { *most } else { 0 });
            build.clone_into(last);
        });
    }
    Ok(explored)
}

fn answer(
    listener: &UnixListener,
    path: &Path,
    recording: &Recording,
    unjudged: &AtomicUsize,
    is_over: &dyn Fn() -> bool,
) -> io::Result<()> {
    let ((line, _), tap) = (listener.accept()?, std::cell::LazyCell::new(Tap::new));
    let words = |&window: &Window| Plan { window, ..Plan::default() }.to_words().map(|word| word.to_string()).join(" ") + "\n";
    write!(&line, "{}\0", with(path, |memory| String::from_iter(memory.failed.iter().map(words))))?;
    for message in BufReader::new(&line).split(0) {
        let message = message?;
        let text = message.get(1..).and_then(|text| str::from_utf8(text).ok()).ok_or(io::ErrorKind::InvalidData)?;
        if message[0] == Purpose::Unjudged as u8 {
            unjudged.store(text.parse().map_err(io::Error::other)?, Relaxed);
            continue;
        }
        let transcript = Transcript::read(text).ok_or(io::ErrorKind::InvalidData)?;
        let key =
            transcript.events.iter().fold(0, |hash, (_, event)| fnv1a_from(hash, Event { gap: 0, ..event.clone() }.to_string().as_bytes()));
        let (verdict, complaint) = match with(path, |memory| memory.verdicts.get(&key).cloned()) {
            _ if message[0] == Purpose::Show as u8 => {
                with(path, |memory| memory.shown = Some(transcript));
                (Verdict::Unknown, None)
            }
            Some(known) => known,
            None => tap.as_ref().map_or((Verdict::Unknown, None), |tap| {
                let verdict = confirmed(tap, recording, &transcript, is_over);
                (verdict, tap.last_words().filter(|_| verdict == Verdict::Rejected))
            }),
        };
        with(path, |memory| {
            memory.complaint = memory.complaint.take().or_else(|| complaint.clone());
            memory.verdicts.extend((verdict != Verdict::Unknown).then_some((key, (verdict, complaint))));
        });
        (&line).write_all(&[verdict as u8, 0])?;
    }
    Ok(())
}

/// A test may fail by itself. So it has to reject the answers twice, and accept the recorded ones in between.
fn confirmed(tap: &Tap, recording: &Recording, transcript: &Transcript, is_over: &dyn Fn() -> bool) -> Verdict {
    let judge = |transcript: &Transcript| referee::judge(tap, recording, transcript, is_over);
    let recorded = || Transcript {
        events: recording.events[..recording.before_stop()].iter().map(|event| (0, event.clone())).collect(),
        window: 0..0,
    };
    match judge(transcript) {
        Verdict::Rejected if judge(&recorded()) == Verdict::Accepted => judge(transcript),
        Verdict::Rejected => Verdict::Unknown,
        verdict => verdict,
    }
}
