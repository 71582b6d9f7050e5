//! Finds the tests behind a script or a tool. It runs once in the sandbox, and each of the project's threaded processes becomes a test.
//!
//! A server is explored with its recorded clients. Any other process is explored without its input, the files that the script made for it,
//! and the script's checks of its output.

use std::collections::BTreeSet;
use std::ffi::{OsStr, OsString};
use std::fs;
use std::io::Read;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use capture::find::{real_file, record_of};

use super::case::{Case, Ran};
use super::served;
use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::base::input;
use crate::base::starts::new_variable;
use crate::build::support;
use crate::suite::options::Options;

/// Replaces the selected scripts among the commands of a build directory. Together they get `--timeout`, and each half of what is left.
pub(crate) fn expanded(options: &Options, commands: Vec<Case>, observer: Observer<'_>) -> Result<Vec<Case>, Failure> {
    let is_due = |case: &Case| {
        let is_named = |text: &String| case.name.contains(text);
        let is_selected = options.filters.is_empty() || options.filters.iter().any(|text| is_named(text) || text.starts_with(&case.name));
        case.excluded.is_none() && is_selected && !options.excluded.iter().any(is_named) && is_script(&case.program, &options.target)
    };
    // The jobs of a cluster have to find the same tests.
    if !options.target.is_dir() || !sandbox::is_on() || options.cluster.is_some() || options.is_job() || !commands.iter().any(is_due) {
        return Ok(commands);
    }
    let (folder, notes, mut cases) = (input::scratch()?, input::scratch()?, Vec::new());
    let library = folder.path().join("libatomfix-starts.so");
    support::noting_starts(notes.path(), &library)?;
    observer(Event::Testing { ended: 0, tests: commands.len() });
    let (begin, mut threadless) = (Instant::now(), Vec::new());
    let share = || options.timeout.saturating_sub(begin.elapsed()) / 2;
    for mut script in commands {
        if !is_due(&script) || (options.stop)() {
            cases.push(script);
            continue;
        }
        let (started, mut noting) = (Instant::now(), script.preloading(&library));
        noting.surroundings = noting.surroundings.keeping(notes.path());
        let ended = noting.plain_run().status(share(), options.stop);
        let is_slow = ended.is_none();
        if is_slow && !(options.stop)() {
            observer(Event::Warning(&format!(
                "{}: its script did not end in time, so threads may be missed; raise --timeout",
                script.name
            )));
        }
        // A server would wait for ever for its clients.
        let limit = started.elapsed() * 2 + Duration::from_secs(1);
        let (mut own, mut dependent) = (processes(&script, notes.path()), BTreeSet::new());
        own.retain_mut(|case| {
            case.script = (!case.plain_run().status(limit.min(share()), options.stop).map_or(is_slow, |own| own.success()))
                .then(|| script.clone().into());
            case.script.is_none() || dependent.insert(case.program.clone())
        });
        if !dependent.is_empty() {
            let servers = served::among(options, &script, &Vec::from_iter(dependent), limit.max(share()), observer)?;
            own.retain(|case| case.script.is_none() || servers.iter().all(|server| server.program != case.program));
            own.extend(servers);
        }
        // The run of a server's script is judged with its recording.
        script.doubt = match script.ran(ended) {
            _ if own.iter().any(Case::has_clients) => None,
            Ran::Failed => ended.map(|status| format!("its script ended with {status}, in the sandbox and before any fixture")),
            Ran::Unknown if is_slow => Some("its script did not end in time; raise --timeout".to_owned()),
            Ran::Passed | Ran::Skipped | Ran::Unknown => None,
        };
        // One that depends on other tests may have to undo what their real runs do.
        let stays = own.is_empty() || script.doubt.is_some() || !script.fixtures.after.is_empty();
        if stays || own.len() > 1 {
            (1..).zip(&mut own).for_each(|(number, case)| case.name = format!("{} #{number}", case.name));
        }
        threadless.extend((own.is_empty() && script.doubt.is_none() && script.fixtures.after.is_empty()).then_some(cases.len()));
        cases.extend(stays.then_some(script).into_iter().chain(own));
    }
    // Otherwise the project may be built with the wrong compiler, which is an error.
    if cases.iter().any(|case| case.has_run) {
        threadless.into_iter().for_each(|at| cases[at].excluded = Some("its script starts no threaded program of the project"));
    }
    Ok(cases)
}

/// An executable of the build directory without a link record is only built with the wrong compiler.
fn is_script(program: &Path, tree: &Path) -> bool {
    let is_in_tree = program.canonicalize().ok().zip(tree.canonicalize().ok()).is_some_and(|(own, tree)| own.starts_with(tree));
    let mut magic = [0; 4];
    let is_read = program.is_file() && fs::File::open(program).and_then(|mut file| file.read_exact(&mut magic)).is_ok();
    is_read && !(is_in_tree && magic == *b"\x7fELF") && record_of(&real_file(program)).is_none()
}

/// Takes the notes of `build/support/starts.c` out of their folder. Equal ones count once.
fn processes(script: &Case, notes: &Path) -> Vec<Case> {
    let take = |entry: fs::DirEntry| fs::read(entry.path()).inspect(|_| _ = fs::remove_file(entry.path())).ok();
    let notes = BTreeSet::from_iter(fs::read_dir(notes).into_iter().flatten().flatten().filter_map(take));
    let mut found = Vec::from_iter(notes.iter().filter_map(|note| process(script, note)));
    found.dedup();
    found
}

fn process(script: &Case, note: &[u8]) -> Option<Case> {
    let mut words = note.split(|&byte| byte == 0).map(OsStr::from_bytes);
    let (program, folder, count) = (PathBuf::from(words.next()?), PathBuf::from(words.next()?), words.next()?.to_str()?.parse().ok()?);
    record_of(&program)?;
    let mut case = Case {
        program,
        arguments: words.by_ref().take(count).skip(1).map(OsString::from).collect(),
        has_run: true,
        is_of_script: true,
        ..script.clone()
    };
    case.surroundings.variables = words.filter_map(|entry| new_variable(entry.as_bytes())).collect();
    case.surroundings.folder = Some(folder).filter(|folder| folder.is_dir()).or(case.surroundings.folder);
    Some(case)
}
