//! The generated scenarios of a patched type that pass without the patch and fail with it.
//!
//! A type is patched if the patch edits its header, or a source file that has its header's name. One that lies in the file of `main` has no
//! other clients.

use std::collections::BTreeSet;
use std::path::Path;

use capture::{InputKind, Unit};
use model::report::Build;
use scenarios::code::table::table;

use scenarios::rules::{Mark, Rules};
use scenarios::search::{Campaign, calibrate, regression};

use super::compiler::Compiler;
use super::header::with_run_path;
use super::options::Options;
use super::plain::title;
use super::prepare::{Prepared, prepare};
use super::source::Source;
use super::target::Target;
use super::worker::Worker;
use crate::base::input;
use crate::build::gated::Subject;
use crate::project::settings::Settings;

/// So many types are tried, each with so many scenarios.
const MOST_TYPES: usize = 2;
const SCENARIOS: usize = 150;
/// A program with more objects of its own takes too long to compile again.
const MOST_OBJECTS: usize = 12;

/// A patch of a program.
pub(crate) struct Patch<'a> {
    /// The program without it.
    pub(crate) program: &'a Subject,
    /// The files that it edits, by their absolute paths.
    pub(crate) edited: Vec<&'a Path>,
    /// Builds another program from the same sources with it.
    pub(crate) apply: &'a dyn Fn(&Subject) -> Option<Subject>,
}

/// A scenario that a patch breaks.
pub(crate) struct Regression {
    /// What goes wrong, in one line.
    pub(crate) title: String,
    /// As [`Bug::scenario`](super::Bug::scenario).
    pub(crate) scenario: Vec<String>,
}

/// The first one of each type. What cannot be generated or built says nothing, and neither does what is left when `is_over` holds.
pub(crate) fn regressions(patch: &Patch<'_>, seed: u64, stop: fn() -> bool, is_over: &dyn Fn() -> bool) -> Vec<Regression> {
    let mut options = Options::new(&patch.program.program);
    (options.suite.seed, options.suite.stop) = (seed, stop);
    let rules = Settings::find(None, &patch.program.program).unwrap_or_default().api_rules();
    let found = || {
        let units: Vec<&Unit> = patch.program.linked.iter().flat_map(|linked| &linked.capture.units).collect();
        let mut sources = Source::of(&units, &patch.program.project.cache()).ok()?;
        let main = sources.remove(sources.iter().position(|source| source.functions.iter().any(|name| name == "main"))?);
        let targets = patched_types(patch, &sources, &main, &rules)?;
        let folder = input::scratch().ok()?;
        let compiler = compiler(&options, patch.program, &sources, folder.path())?;
        let prepared =
            targets.iter().take_while(|_| !is_over()).filter_map(|target| prepare(target, &compiler, &rules, folder.path()).ok());
        Some(prepared.filter_map(|prepared| first(&options, &prepared, patch, is_over)).collect())
    };
    found().unwrap_or_default()
}

fn patched_types(patch: &Patch<'_>, sources: &[Source<'_>], main: &Source<'_>, rules: &Rules) -> Option<Vec<Target>> {
    let edited: Vec<&Path> = patch.edited.iter().copied().filter(|path| *path != main.path).collect();
    let is_edited = |file: &Path| edited.iter().any(|path| path.file_stem() == file.file_stem());
    let (dialect, outline) = sources.iter().find(|source| is_edited(&source.path)).or(edited.first().map(|_| main))?.outline(&[])?;
    let patched = outline.iter().filter(|outlined| outlined.files.iter().any(|file| is_edited(file.as_ref())));
    let targets = patched.map(|outlined| Target::of(outlined, outlined.files.clone(), dialect.clone()));
    let targets: Vec<_> = targets.filter(|target| !rules.marks(&target.name, Mark::Skip)).take(MOST_TYPES).collect();
    (!targets.is_empty()).then_some(targets)
}

/// The program's libraries, and its objects other than that of `main`, which may be gone and are compiled again.
fn compiler(options: &Options, program: &Subject, sources: &[Source<'_>], folder: &Path) -> Option<Compiler> {
    let capture = &program.own().capture;
    let libraries = capture.record.inputs.iter().filter(|input| matches!(input.kind, InputKind::Archive | InputKind::Shared));
    let is_own = |unit: &Unit| {
        capture.units.iter().any(|own| std::ptr::eq(own, unit)) && !capture.archived().any(|member| std::ptr::eq(member, unit))
    };
    let own: Vec<_> = sources.iter().filter(|source| is_own(source.unit)).collect();
    let has_cxx = capture.record.language == capture::Language::Cxx;
    let mut compiler = Compiler { atomfix: options.atomfix.clone(), inputs: Vec::new(), has_cxx };
    for (number, source) in Some(own).filter(|own| own.len() <= MOST_OBJECTS)?.into_iter().enumerate() {
        let object = folder.join(format!("source-{number}.o"));
        compiler.compile(&source.path, &source.dialect(&[]).flags, &object).ok()?.ok()?;
        compiler.inputs.push(object.display().to_string());
    }
    let paths: BTreeSet<String> = libraries.map(|library| capture.record.absolute(&library.path).display().to_string()).collect();
    compiler.inputs.push("-Wl,--start-group".to_owned());
    compiler.inputs.extend(paths.iter().flat_map(|path| with_run_path(path)).chain(["-Wl,--end-group".to_owned()]));
    Some(compiler)
}

fn first(options: &Options, prepared: &Prepared, patch: &Patch<'_>, is_over: &dyn Fn() -> bool) -> Option<Regression> {
    let (api, patched) = (&prepared.api, (patch.apply)(&prepared.subject)?);
    let process = |subject: &Subject| Some(subject.process(&subject.gated(Build::Original, &|_| ()).ok()?, &[]));
    let programs = [process(&prepared.subject)?, process(&patched)?];
    let [mut before, mut after] =
        [Worker::new(api, &programs[0], &options.suite).ok()?, Worker::new(api, &programs[1], &options.suite).ok()?];
    let calibrated = Some(calibrate(api, &mut before, is_over)).filter(|calibrated| !calibrated.makers.is_empty())?;
    let mut campaign = Campaign::new(api, calibrated, options.suite.seed);
    let mut scenarios = std::iter::from_fn(|| campaign.draw()).take(SCENARIOS).take_while(|_| !is_over());
    let finding = scenarios.find_map(|scenario| regression(api, &scenario, &mut before, &mut after))?;
    Some(Regression { title: title(api, &finding).0, scenario: table(api, &finding) })
}
