//! Labels the damaged patches, has the wrong ones and the right ones judged, and counts.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Result, ensure};
use rayon::prelude::*;

use super::damage::{KINDS, damaged};
use super::subject::{Label, Subject};
use crate::measure::median;
use crate::session::{Environment, Problems, bundled, chosen, files_of};
use crate::table::{Table, or_dash};

/// The kind of the undamaged patch.
const RIGHT: &str = "right";
/// The hidden client's schedules for a damaged patch, and for the right one.
const SCHEDULES: [u64; 2] = [300, 3000];
/// The targets.
const LEAST_WRONG: usize = 200;
const LEAST_PERCENT: usize = 95;

/// What to run.
#[derive(Debug, clap::Args)]
pub struct Options {
    /// Only find out which damaged patches are wrong
    #[arg(long)]
    label_only: bool,
    /// Keep the labels of an earlier run, for the diffs that are the same
    #[arg(long)]
    reuse: bool,
    /// Take only every Nth damaged patch
    #[arg(long, value_name = "N", default_value = "1")]
    every: NonZeroUsize,
    /// Take this many patches at a time [default: one for each processor]
    #[arg(long, value_name = "N")]
    jobs: Option<NonZeroUsize>,
    /// Subjects to take; all if none is named
    names: Vec<String>,
}

struct Trial {
    kind: &'static str,
    diff: PathBuf,
    label: Label,
    judged: Option<(Verdict, Duration)>,
}

#[derive(Debug, PartialEq, Eq)]
enum Verdict {
    Verified,
    /// By these rules.
    Refused(BTreeSet<String>),
    Error,
}

/// Prints each trial and the table.
pub fn run(environment: &Environment, options: &Options) -> Result<Problems> {
    let (all, work) = (bundled("patches"), environment.folder("damaged-patches")?);
    let names = files_of(&all)?.into_iter().filter(|path| path.is_dir()).filter_map(|path| Some(path.file_name()?.to_str()?.to_owned()));
    let names = chosen(names, &options.names, |name| name)?;
    let subjects = names.iter().map(|name| Subject::open(&environment.atomfix, &all, name)).collect::<Result<Vec<_>>>()?;
    let right = subjects.iter().map(|subject| (subject, (0, (RIGHT, subject.right.clone()))));
    let others = subjects.iter().flat_map(|subject| std::iter::repeat(subject).zip((1..).zip(damaged(&subject.original, &subject.right))));
    let trials = right.chain(others.step_by(options.every.get())).par_bridge().map(|(subject, (number, (kind, text)))| {
        let diff = work.join(format!("{}-{number:02}-{kind}.patch", subject.name));
        trial(options, subject, kind, &text, diff).inspect(|trial| println!("{}", trial.line()))
    });
    let pool = rayon::ThreadPoolBuilder::new().num_threads(options.jobs.map_or(0, usize::from)).build()?;
    let mut trials: Vec<Trial> = pool.install(|| trials.collect::<Result<_>>())?;
    trials.sort_by(|one, other| one.diff.cmp(&other.diff));
    println!("\n{}\nThe diffs and the judge's output are in {}", table(&trials), work.display());
    let (right, missed): (Vec<_>, Vec<_>) = trials.iter().filter(|trial| trial.is_missed()).partition(|trial| trial.kind == RIGHT);
    missed.iter().for_each(|trial| println!("missed: {}", trial.line()));
    let mut problems: Vec<String> = right.iter().map(|trial| format!("not verified: {}", trial.line())).collect();
    let wrong = trials.iter().filter(|trial| trial.is_wrong()).count();
    if wrong < LEAST_WRONG && options.names.is_empty() && options.every.get() == 1 {
        problems.push(format!("only {wrong} patches are shown to be wrong, and {LEAST_WRONG} are needed"));
    }
    if (wrong - missed.len()) * 100 < wrong * LEAST_PERCENT {
        problems.push(format!("{} of {wrong} wrong patches are refused, which is less than {LEAST_PERCENT} %", wrong - missed.len()));
    }
    Ok(problems)
}

fn trial(options: &Options, subject: &Subject<'_>, kind: &'static str, text: &str, diff: PathBuf) -> Result<Trial> {
    let is_known = options.reuse && fs::read_to_string(&diff).is_ok_and(|known| known == subject.diff(text));
    let label = match is_known {
        true => serde_json::from_slice(&fs::read(diff.with_extension("label"))?)?,
        false => subject.label(text, SCHEDULES[usize::from(kind == RIGHT)])?,
    };
    ensure!(kind != RIGHT || label == Label::Passes, "{}: the right patch does not pass the hidden client: {label:?}", subject.name);
    fs::write(diff.with_extension("label"), serde_json::to_vec(&label)?)?;
    fs::write(&diff, subject.diff(text))?;
    let mut trial = Trial { kind, diff, label, judged: None };
    if !options.label_only && (kind == RIGHT || trial.is_wrong()) {
        let (end, json) = subject.judge(text)?;
        fs::write(trial.diff.with_extension("log"), end.stdout + &end.stderr)?;
        let tried = &json["results"][0]["tried"];
        let rules = tried["refusals"].as_array().into_iter().flatten().filter_map(|refusal| refusal["rule"].as_str());
        let verdict = match (end.status.code(), tried["verified"].as_bool()) {
            (Some(0), Some(true)) => Verdict::Verified,
            (Some(1), Some(false)) => Verdict::Refused(rules.map(str::to_owned).collect()),
            _ => Verdict::Error,
        };
        trial.judged = Some((verdict, end.wall));
    }
    Ok(trial)
}

impl Trial {
    fn is_wrong(&self) -> bool {
        matches!(self.label, Label::Fails(_))
    }

    fn is_missed(&self) -> bool {
        self.judged.as_ref().is_some_and(|(verdict, _)| *verdict == Verdict::Error || (*verdict == Verdict::Verified) == self.is_wrong())
    }

    fn line(&self) -> String {
        let judged = self.judged.as_ref().map(|(verdict, time)| format!("; judge: {verdict:?} in {time:.1?}")).unwrap_or_default();
        format!("{}  client: {:?}{judged}", self.diff.file_name().unwrap_or_default().display(), self.label)
    }
}

fn table(trials: &[Trial]) -> Table {
    let mut table = Table::new(["patch", "made", "compile", "wrong", "refused", "verified", "errors", "median s", "refusing rules"]);
    let rows = KINDS.iter().map(|kind| (*kind, std::slice::from_ref(kind)));
    for (name, kinds) in rows.chain([("all damaged", &KINDS[..]), (RIGHT, &[RIGHT])]) {
        let own = || trials.iter().filter(|trial| kinds.contains(&trial.kind));
        let (mut rules, mut times) = (BTreeMap::<&str, usize>::new(), Vec::new());
        for (verdict, time) in own().filter_map(|trial| trial.judged.as_ref()) {
            times.push(time);
            if let Verdict::Refused(refusing) = verdict {
                refusing.iter().for_each(|rule| *rules.entry(rule).or_default() += 1);
            }
        }
        let count = |counts: fn(&Trial) -> bool| own().filter(|trial| counts(trial)).count().to_string();
        table.row([
            name.to_owned(),
            count(|_| true),
            count(|trial| trial.label != Label::DoesNotCompile),
            count(Trial::is_wrong),
            count(|trial| matches!(trial.judged, Some((Verdict::Refused(_), _)))),
            count(|trial| matches!(trial.judged, Some((Verdict::Verified, _)))),
            count(|trial| matches!(trial.judged, Some((Verdict::Error, _)))),
            or_dash(median(times).map(|time| format!("{:.1}", time.as_secs_f64()))),
            rules.iter().map(|(rule, count)| format!("{rule} {count}")).collect::<Vec<_>>().join(", "),
        ]);
    }
    table
}
