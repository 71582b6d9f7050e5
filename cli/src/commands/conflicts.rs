//! Checks across options: a result file that would overwrite another file of the command, and options that have no effect.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use clap::ArgMatches;
use clap::parser::ValueSource;
use driver::Failure;

/// The options that name a file to be replaced by a result.
const RESULTS: [&str; 7] = ["json", "junit", "sarif", "html", "lcov", "patch", "save_trace"];
/// The options that only inference reads.
const INFERENCE: [&str; 11] = [
    "profile",
    "config",
    "max_overhead",
    "paper",
    "support",
    "confidence",
    "budget",
    "no_opt",
    "blocking",
    "set_support",
    "set_confidence",
];

/// Refuses to write a result over an input of the command, or over another of its results.
pub(super) fn refuse_shared_files(given: &ArgMatches) -> Result<(), Failure> {
    let mut files: Vec<(&str, &Path)> = Vec::new();
    for id in given.ids().map(clap::Id::as_str) {
        let paths = given.try_get_many::<PathBuf>(id).ok().flatten().into_iter().flatten().map(PathBuf::as_path);
        let words = given.try_get_many::<OsString>(id).ok().flatten().into_iter().flatten().map(Path::new);
        files.extend(paths.chain(words.filter(|word| word.is_file())).map(|path| (id, path)));
    }
    for (id, result) in files.iter().filter(|(id, _)| RESULTS.contains(id)) {
        let Some(own) = resolved(result) else { continue };
        if files.iter().any(|(other, path)| other != id && resolved(path).as_ref() == Some(&own)) {
            let what = format!("{} {}: the result would overwrite a file that this command also uses", flag(id), result.display());
            return Err(Failure::usage(what, "choose another name"));
        }
    }
    Ok(())
}

/// One name for a file that may not exist yet. `None` for streams, which several results may share.
fn resolved(path: &Path) -> Option<PathBuf> {
    let is_stream = path.exists() && !path.is_file() || ["/dev/stdout", "/dev/stderr"].iter().any(|name| path == Path::new(name));
    let to_be_made = || Some(std::path::absolute(path).ok()?.parent()?.canonicalize().ok()?.join(path.file_name()?));
    if is_stream { None } else { path.canonicalize().ok().or_else(to_be_made) }
}

/// A warning for each option of a command that has no effect.
pub(super) fn idle_options(command: &str, given: &ArgMatches) -> Vec<String> {
    let is_given = |id: &str| given.ids().any(|known| known == id) && given.value_source(id) == Some(ValueSource::CommandLine);
    let (idle, why): (&[&str], _) = match command {
        "profile" if !is_given("paper") => (&["set_support", "set_confidence"], "without --paper; give it to `infer` or `harden`"),
        "harden" if is_given("plan") => (&INFERENCE, "with --plan, which applies the plan as it is"),
        "fix" if !is_given("patch") && !is_given("tried") => (&["jobs"], "without --patch or --try"),
        _ => return Vec::new(),
    };
    idle.iter().filter(|id| is_given(id)).map(|id| format!("{} has no effect {why}", flag(id))).collect()
}

fn flag(id: &str) -> String {
    format!("--{}", id.replace('_', "-"))
}
