//! What a benchmark has finished, kept in files, so that a run that was interrupted goes on where it stopped.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use model::ids::fnv1a;
use serde::Serialize;
use serde::de::DeserializeOwned;

/// Results by name, in one file of JSON.
pub(crate) struct Journal<T> {
    file: PathBuf,
    results: BTreeMap<String, T>,
}

impl<T: Serialize + DeserializeOwned> Journal<T> {
    /// It is empty if there is no such file.
    pub(crate) fn open(file: PathBuf) -> Result<Self> {
        Ok(Self { results: load(&file)?.unwrap_or_default(), file })
    }

    pub(crate) fn get(&self, name: &str) -> Option<&T> {
        self.results.get(name)
    }

    /// Saves a result, in place of an earlier one of that name.
    pub(crate) fn put(&mut self, name: &str, result: T) -> Result<()> {
        self.results.insert(name.to_owned(), result);
        save(&self.file, &self.results)
    }
}

/// What an earlier run left in this file, or else a new result.
pub(crate) fn kept<T: Serialize + DeserializeOwned>(file: &Path, measure: impl FnOnce() -> Result<T>) -> Result<T> {
    if let Some(result) = load(file)? {
        return Ok(result);
    }
    let result = measure()?;
    save(file, &result)?;
    Ok(result)
}

/// The same for a result that holds only under some `conditions`, such as one build of atomfix. One of other conditions is replaced.
pub(crate) fn kept_under<T: Serialize + DeserializeOwned>(conditions: &str, file: &Path, measure: impl FnOnce() -> Result<T>) -> Result<T> {
    if fs::read(file).is_ok_and(|text| !serde_json::from_slice::<(String, T)>(&text).is_ok_and(|(earlier, _)| earlier == conditions)) {
        fs::remove_file(file)?;
    }
    kept(file, || Ok((conditions.to_owned(), measure()?))).map(|(_, result)| result)
}

/// Does a step, unless its stamp says that it was last done with these inputs.
pub(crate) fn once(stamp: &Path, inputs: &str, step: impl FnOnce() -> Result<()>) -> Result<()> {
    if let Ok(earlier) = fs::read_to_string(stamp) {
        if earlier == inputs {
            return Ok(());
        }
        fs::remove_file(stamp)?;
    }
    step()?;
    fs::create_dir_all(stamp.parent().context("a stamp lies in a folder")?)?;
    fs::write(stamp, inputs).with_context(|| stamp.display().to_string())
}

/// A hash of the contents of some files, to keep results for one build alone.
pub(crate) fn fingerprint(files: &[impl AsRef<Path>]) -> Result<String> {
    let contents = files.iter().map(|file| fs::read(file).with_context(|| file.as_ref().display().to_string()));
    Ok(format!("{:016x}", fnv1a(&contents.collect::<Result<Vec<_>>>()?.concat())))
}

fn load<T: DeserializeOwned>(file: &Path) -> Result<Option<T>> {
    let Ok(text) = fs::read(file) else { return Ok(None) };
    serde_json::from_slice(&text).with_context(|| format!("{} is damaged; delete it to start again", file.display()))
}

fn save(file: &Path, result: &impl Serialize) -> Result<()> {
    model::wire::write_atomically(file, &serde_json::to_vec_pretty(result)?).with_context(|| file.display().to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_result_is_kept_only_if_it_was_finished_under_the_same_conditions() {
        let folder = tempfile::tempdir().expect("a folder");
        let file = folder.path().join("result.json");
        fs::write(&file, "{\"of\": \"an earlier release\"}").expect("a file");
        assert!(kept_under::<u32>("a", &file, || anyhow::bail!("interrupted")).is_err());
        let results = [("a", 1), ("a", 2), ("b", 3), ("b", 4)].map(|(build, new)| kept_under(build, &file, || Ok(new)).expect("a result"));
        assert_eq!(results, [1, 1, 3, 3]);
    }

    #[test]
    fn the_last_result_of_a_name_is_known_to_the_next_run() {
        let folder = tempfile::tempdir().expect("a folder");
        let open = || Journal::<u32>::open(folder.path().join("results.json")).expect("it opens");
        for (name, result) in [("a", 1), ("b", 2), ("a", 3)] {
            open().put(name, result).expect("it is saved");
        }
        assert_eq!(["a", "b", "c"].map(|name| open().get(name).copied()), [Some(3), Some(2), None]);
    }

    #[test]
    fn a_step_is_done_again_after_a_change_of_inputs_or_a_failure() {
        let folder = tempfile::tempdir().expect("a folder");
        let steps = [("a", true), ("a", true), ("b", false), ("a", true), ("b", true), ("b", true)];
        let done = steps.map(|(inputs, succeeds)| {
            let mut done = false;
            let result = once(&folder.path().join("new/stamp"), inputs, || {
                done = true;
                succeeds.then_some(()).context("it fails")
            });
            assert_eq!(result.is_ok(), succeeds);
            done
        });
        assert_eq!(done, [true, false, true, true, true, false]);
    }
}
