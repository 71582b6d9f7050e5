//! `atomfix.toml`: what a project wants of every plan. It names code as the source does, so it survives rebuilds.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use inference::{Rule, Selector};
use scenarios::rules::{Rule as ApiRule, Rules};
use serde::Deserialize;
use toml::Spanned;

use crate::base::error::Failure;
use crate::base::wording::readable;
use crate::base::{input, tables};

const NAME: &str = "atomfix.toml";
const MOST_MEBIBYTES: u64 = 1;
const HELP: &str = "docs/reference.md lists the keys of atomfix.toml";

/// The settings. Entries come with their place, as `FILE:LINE`.
#[derive(Clone, Debug, Default)]
pub(crate) struct Settings {
    pub(crate) max_overhead: Option<f64>,
    pub(crate) blocking: Vec<(String, String)>,
    pub(crate) rules: Vec<(String, Rule)>,
    pub(crate) api: Vec<(String, String, ApiRule)>,
    /// The keys of `[api]` whose functions may overlap.
    pub(crate) concurrent: Vec<String>,
}

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields, rename_all = "kebab-case")]
struct File {
    max_overhead: Option<Spanned<f64>>,
    blocking: Vec<Spanned<String>>,
    correlated: Vec<Spanned<Vec<String>>>,
    ignore: Vec<Spanned<Patterns>>,
    require: Vec<Spanned<Patterns>>,
    mutex: Vec<Spanned<super::mutexes::Mutex>>,
    api: BTreeMap<String, Spanned<toml::Value>>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Patterns {
    file: Option<String>,
    function: Option<String>,
    #[serde(rename = "type")]
    record: Option<String>,
    variable: Option<String>,
}

fn nearest(program: &Path) -> Option<PathBuf> {
    let above = |start: &Path| start.canonicalize().ok()?.ancestors().map(|folder| folder.join(NAME)).find(|path| path.exists());
    above(program).or_else(|| above(Path::new(".")))
}

impl Settings {
    /// Adds the mutexes of the nearest file to their table. Mistakes in a file without any are left to the commands that read the rest.
    pub(crate) fn add_mutexes(program: &Path) -> Result<(), Failure> {
        let has_some = |path: &PathBuf| input::read_text(path, MOST_MEBIBYTES).is_ok_and(|text| text.contains("mutex"));
        nearest(program).filter(has_some).map_or(Ok(()), |path| Self::find(Some(&path), program).map(drop))
    }

    /// Reads the `named` file, or else the nearest one above the program or the working folder.
    pub(crate) fn find(named: Option<&Path>, program: &Path) -> Result<Self, Failure> {
        let Some(path) = named.map(Path::to_owned).or_else(|| nearest(program)) else { return Ok(Self::default()) };
        let text = input::read_text(&path, MOST_MEBIBYTES).map_err(|error| Failure::usage(format!("{}: {error}", path.display()), HELP))?;
        Self::parse(&text, &path)
    }

    /// The rules for inference.
    pub(crate) fn inference_rules(&self) -> inference::Rules {
        inference::Rules { list: self.rules.iter().map(|(_, rule)| rule.clone()).collect(), readable }
    }

    /// The table `[api]`.
    pub(crate) fn api_rules(&self) -> Rules {
        Rules(self.api.iter().map(|(_, key, rule)| (key.clone(), rule.clone())).collect())
    }

    fn parse(text: &str, path: &Path) -> Result<Self, Failure> {
        let file: File = tables::parse(text).map_err(|mistake| Failure::usage(mistake.in_file(path.display()), HELP))?;
        let lines = input::Lines::of(text);
        let place = |start: usize| format!("{}:{}", path.display(), lines.at(start));
        let wrong = |start: usize, what: &str| Failure::usage(format!("{}: {what}", place(start)), HELP);
        if let Some(budget) = file.max_overhead.as_ref().filter(|budget| !(0.0..=1000.0).contains(budget.get_ref())) {
            return Err(wrong(budget.span().start, "max-overhead must be a percentage from 0 to 1000"));
        }
        for entry in file.mutex {
            let start = entry.span().start;
            entry.into_inner().add().map_err(|what| wrong(start, &what))?;
        }
        let mut rules = Vec::new();
        for (entries, rule) in [(file.ignore, Rule::Ignore as fn(Selector) -> Rule), (file.require, Rule::Require)] {
            for entry in entries {
                let (start, Patterns { file, function, record, variable }) = (entry.span().start, entry.into_inner());
                let selector = Selector { file, function, record, variable };
                if selector == Selector::default() {
                    return Err(wrong(start, "this entry needs `file`, `function`, `type` or `variable`"));
                }
                rules.push((place(start), rule(selector)));
            }
        }
        rules.extend(file.correlated.into_iter().map(|set| (place(set.span().start), Rule::Correlate(set.into_inner()))));
        let blocking = file.blocking.into_iter().map(|name| (place(name.span().start), name.into_inner())).collect();
        let (mut api, mut concurrent) = (Vec::new(), Vec::new());
        for (key, value) in file.api {
            let (start, mut value) = (value.span().start, value.into_inner());
            // Generated tests assume this anyway, so it is no mark of theirs.
            if value.get("is").unwrap_or(&value).as_str() == Some("concurrent") {
                concurrent.push(key.clone());
                let Some(table) = value.as_table_mut() else { continue };
                table.remove("is");
            }
            let rule =
                if value.is_table() { value.try_into() } else { value.try_into().map(|mark| ApiRule { mark, ..ApiRule::default() }) };
            api.push((place(start), key, rule.map_err(|error| wrong(start, error.message()))?));
        }
        Ok(Self { max_overhead: file.max_overhead.map(Spanned::into_inner), blocking, rules, api, concurrent })
    }
}

#[cfg(test)]
mod tests;
