//! Explorations that are divided into work units: parallel jobs, shards and checkpoints.

use std::cell::RefCell;
use std::path::{Path, PathBuf};

use explorer::parts::campaign::{Campaign, Shard, Subject as Explores, WHOLE};
use explorer::parts::file::{self, Unusable};
use explorer::parts::pool::{self, Workers};
use explorer::parts::task::{Division, division};
use explorer::parts::total::total;
use explorer::protocol::message::Message;
use explorer::protocol::setup::{End, Setup};
use explorer::runner::watch::Explored;
use explorer::select::config::Name;

use crate::base::error::Failure;
use crate::base::event::Event;
use crate::base::input;
use crate::base::wording::counted;
use crate::build::runtime::Runtime;
use crate::check::exploration;
use crate::check::runner::Runner;

/// How an exploration is divided.
pub(crate) struct Parts {
    /// How many processes explore at a time.
    pub(crate) workers: Workers,
    /// Which shard this is.
    pub(crate) shard: Shard,
    /// Where it is kept.
    pub(crate) checkpoint: Option<PathBuf>,
}

/// What came of all parts.
pub(crate) struct Joined {
    /// It.
    pub(crate) explored: Explored,
    /// Whether the checkpoint could be written to the last. An error here must not cost the user the result.
    pub(crate) saved: Result<(), Failure>,
}

impl Joined {
    /// For a caller to whom that error matters more than the result.
    pub(crate) fn into_result(self) -> Result<Explored, Failure> {
        self.saved.map(|()| self.explored)
    }
}

impl From<Explored> for Joined {
    fn from(explored: Explored) -> Self {
        Self { explored, saved: Ok(()) }
    }
}

/// Explores in parts.
pub(crate) fn run(runner: &Runner<'_>, parts: &Parts) -> Result<Joined, Failure> {
    refuse_vague("--shard", &runner.setup, parts.shard)?;
    finish(runner, resume(runner, parts)?, parts)
}

/// The campaign in the checkpoint, or a new one.
pub(super) fn resume(runner: &Runner<'_>, parts: &Parts) -> Result<Campaign, Failure> {
    let explores = Explores {
        build: identity(runner),
        arguments: runner.arguments.iter().map(|argument| argument.to_string_lossy().into_owned()).collect(),
        setup: runner.setup(),
    };
    let Some(path) = parts.checkpoint.as_ref().filter(|path| path.exists()) else { return Ok(Campaign::new(explores, parts.shard)) };
    let campaign = read(path)?;
    check(&campaign, &explores, parts.shard).map_err(|error| unusable(path, &error))?;
    let can_stay = campaign.is_over() || campaign.subject().build == explores.build;
    Ok(if can_stay { campaign } else { restarted(&[campaign], explores, parts.shard) })
}

/// Joins the files of all shards.
pub(crate) fn merge(paths: &[PathBuf], runner: &Runner<'_>) -> Result<Campaign, Failure> {
    let shards = paths.iter().map(|path| read(path)).collect::<Result<Vec<_>, _>>()?;
    let first = shards.first().ok_or_else(|| Failure::usage("there is no checkpoint to merge", "name one for each shard"))?.subject();
    let (explores, is_one_release) =
        (Explores { build: identity(runner), ..first.clone() }, shards.iter().all(|shard| shard.subject().build == first.build));
    for (path, shard) in paths.iter().zip(&shards) {
        check(shard, &explores, shard.shard()).map_err(|error| unusable(path, &error))?;
    }
    if !is_one_release {
        return Ok(restarted(&shards, explores, WHOLE));
    }
    let earlier = (first.build != explores.build).then(|| shards.clone());
    let joined = file::merge(shards).map_err(|(at, error)| unusable(paths.get(at).map_or(Path::new("?"), PathBuf::as_path), &error))?;
    Ok(earlier.filter(|_| !joined.is_over()).map_or(joined, |earlier| restarted(&earlier, explores, WHOLE)))
}

/// Whether a checkpoint is of the wanted exploration, by whichever release.
fn check(campaign: &Campaign, wanted: &Explores, shard: Shard) -> Result<(), Unusable> {
    let build = &campaign.subject().build;
    if without_gate(build) != without_gate(&wanted.build) {
        return Err(Unusable::OtherBuild);
    }
    file::check(campaign, &Explores { build: build.clone(), ..wanted.clone() }, shard)
}

/// Work units name steps and addresses of one gate, so the search of another release starts over. What it found is kept.
fn restarted(earlier: &[Campaign], explores: Explores, shard: Shard) -> Campaign {
    let mut found = total(earlier.iter().map(Campaign::total).collect::<Vec<_>>().iter());
    found.found.upgrade();
    found.found.remarks.push(Message::Text(format!(
        "the unfinished search of another release of atomfix started over; its failures and {} are included, and may count twice",
        counted(found.counts.schedules, "schedule")
    )));
    Campaign::inheriting(explores, shard, found)
}

/// Says so if shards that were joined leave something to do.
pub(crate) fn explored_besides(joined: &Campaign) -> Option<&'static str> {
    let what = match joined.counted().schedules {
        0 => "the shards found different shared memory, so the merge repeats the search",
        all if all == joined.inherited_schedules() => "the merge repeats the search",
        _ => "the merge also explores the schedules that no shard was given",
    };
    (!joined.is_over()).then_some(what)
}

/// Does what is left of a campaign; of a joined one, mostly nothing is but to make schedules simple.
pub(crate) fn finish(runner: &Runner<'_>, mut campaign: Campaign, parts: &Parts) -> Result<Joined, Failure> {
    let name = runner.name();
    let process = runner.process();
    let saved = RefCell::new(Ok(()));
    let mut save = |campaign: &Campaign| {
        let Some(path) = &parts.checkpoint else { return Ok(()) };
        let result = input::replace(path, &file::to_bytes(campaign), 0o600);
        *saved.borrow_mut() = match &result {
            Ok(()) => Ok(()),
            Err(error) => Err(Failure::usage(format!("{}: cannot write: {error}", path.display()), input::help_to_write(error))),
        };
        result
    };
    let mut show = |progress| (runner.observer)(Event::Exploring { program: &name, progress });
    let mut explored = pool::run(&process, &mut campaign, parts.workers, runner.limits, &mut show, &mut save);
    if let Some(explored) = explored.as_mut().ok().filter(|_| campaign.subject().build != identity(runner)) {
        explored.found.upgrade();
        explored.found.remarks.push("another release of atomfix finished this search; remove the checkpoint to search again".into());
    }
    let saved = saved.into_inner();
    match (explored, saved) {
        (Ok(explored), saved) => Ok(Joined { explored: exploration::judge(&name, explored)?, saved }),
        (Err(_), Err(unsaved)) => Err(unsaved),
        (Err(error), Ok(())) => Err(Failure::usage(format!("{name}: {error}"), "`atomfix doctor` checks what the machine allows")),
    }
}

/// What a shard could not know of the others.
pub(super) fn refuse_vague(option: &str, setup: &Setup, shard: Shard) -> Result<(), Failure> {
    let divided = division(setup.strategy.name);
    let why = match () {
        () if shard == WHOLE => return Ok(()),
        () if divided == Division::None => format!("{} cannot run in parallel", setup.strategy.name),
        () if setup.end == End::FirstFailure => "cannot be combined with --until-failure".to_owned(),
        () if divided == Division::Subtrees && setup.strategy.executions.is_some() => {
            "cannot be combined with --max-schedules in a systematic search".to_owned()
        }
        () => return Ok(()),
    };
    Err(Failure::usage(
        format!("{option}: {why}"),
        "leave out --until-failure and --max-schedules, or choose portfolio, dfs, dpor or a sampler",
    ))
}

/// Whether a note is due that other processes have nothing to do.
pub(crate) fn is_whole(name: Name) -> bool {
    division(name) == Division::None
}

/// What a checkpoint is of, besides options and arguments: the build, the gate and the standard input.
fn identity(runner: &Runner<'_>) -> String {
    // Input that cannot be opened is reported when the program is started.
    let hash = |file| Some(format!(" {}", blake3::Hasher::new().update_reader(file).ok()?.finalize()));
    let input = runner.surroundings.input_file().ok().flatten().and_then(hash).unwrap_or_default();
    format!("{} {}{input}", runner.gated.identity, Runtime::Gate.hash())
}

fn without_gate(identity: &str) -> Vec<&str> {
    identity.split(' ').enumerate().filter_map(|(at, word)| (at != 1).then_some(word)).collect()
}

fn read(path: &Path) -> Result<Campaign, Failure> {
    let bytes = input::read_framed(path)
        .map_err(|error| Failure::usage(format!("{}: {error}", path.display()), "`--checkpoint` writes such files"))?;
    file::from_bytes(&bytes).map_err(|error| unusable(path, &error))
}

fn unusable(path: &Path, error: &Unusable) -> Failure {
    let next = match error {
        Unusable::Unfinished => "run the command that wrote it again, to finish it".to_owned(),
        Unusable::MissingShard(shard) => format!("explore it with `--shard {}/{}` and name its file too", shard.index, shard.of),
        Unusable::OtherBuild => "another standard input counts as another build; name another file, or remove it to start over".to_owned(),
        _ => "name another file, or remove it to start over".to_owned(),
    };
    Failure::usage(format!("{}: {error}", path.display()), next)
}
