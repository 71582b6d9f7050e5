//! Collects the project's own code from translation units, for the static analysis in the `judge` crate. Each source file gets one path.

use std::collections::{BTreeMap, BTreeSet};

use capture::Unit;
use capture::cache::Cache;
use judge::Linked;
use judge::survey::{Survey, Suspect, Unguarded};
use model::ids::SiteKey;
use model::program::{Module, Place, Program};
use model::rust;
use outline::Linkage;

use crate::base::error::Failure;
use crate::base::wording::readable;
use crate::build::outlined::outlines;
use crate::build::source_files::SourceFiles;
use crate::build::units::extract;

/// Outlines, each with whether it is part of a library.
#[derive(Default)]
pub(super) struct Code {
    units: Vec<(outline::Unit, bool)>,
    /// The same units as inference reads them.
    pub(super) modules: Vec<Module>,
    /// The project's files.
    paths: BTreeSet<String>,
    /// The file that defines each external function.
    defined: BTreeMap<String, String>,
}

/// The suspects in a library's units, the best first.
pub(crate) fn suspects(units: &[&Unit], cache: &Cache) -> Result<Vec<Suspect>, Failure> {
    let mut code = Code::default();
    code.add(&units.iter().map(|&unit| (unit, true)).collect::<Vec<_>>(), cache)?;
    let unguarded = unguarded(std::mem::take(&mut code.modules));
    Ok(code.survey().suspects(&unguarded, &|_, _, _| None))
}

impl Code {
    pub(super) fn add(&mut self, units: &[(&Unit, bool)], cache: &Cache) -> Result<(), Failure> {
        let all = Vec::from_iter(units.iter().map(|own| own.0));
        self.modules.extend(extract(&all, cache)?);
        for (mut outline, &(unit, is_library)) in outlines(&all, cache)?.into_iter().zip(units) {
            let mut path = paths(unit);
            for function in &mut outline.functions {
                let Some(path) = path(&function.file) else { continue };
                let symbol = &mut outline.symbols[function.symbol as usize];
                // Each program has a `main` of its own.
                if symbol.definition.as_ref().is_some_and(|own| own.linkage == Linkage::External)
                    && *self.defined.entry(symbol.name.clone()).or_insert_with(|| path.clone()) != path
                {
                    symbol.name = format!("{}@{path}", symbol.name);
                }
                if rust::is_source(&path) {
                    function.base = readable(&function.base);
                }
                function.file.clone_from(&path);
                self.paths.insert(path);
            }
            self.units.push((outline, is_library));
        }
        Ok(())
    }

    pub(super) fn survey(&self) -> Survey<'_> {
        let units: Vec<_> = self.units.iter().map(|(unit, is_library)| Linked { unit, is_shared: *is_library }).collect();
        Survey::new(&units, &|file| self.paths.contains(file) || is_project(file))
    }
}

/// The missing locks, by the analysis that also gives `harden` its precautions. Data that no holder of the mutex uses is left out:
/// nothing shows that it is meant to be shared, and `api` reports the failures of a suspect as bugs.
pub(super) fn unguarded(modules: Vec<Module>) -> Vec<Unguarded> {
    let program = Program::link(modules);
    let sites = program.sites();
    let position = |site: &SiteKey| {
        let (function, node) = *sites.get(site)?;
        let at = program.function(function).node(node).source.0.last()?;
        Some((program.function(function).call_name(), [at.line, at.column]))
    };
    let placed = inference::decide::suspects(&program, readable).into_iter().filter_map(|suspect| {
        let (place, name) = suspect.data?;
        let member = name.split_once('.').or_else(|| name.rsplit_once("::")).filter(|_| matches!(place, Place::Field { .. }));
        let outermost = |name: &str| readable(name.split(['.', '[']).next().unwrap_or(name));
        let (record, data) =
            member.map_or_else(|| (None, outermost(&name)), |(record, member)| (Some(record.to_owned()), outermost(member)));
        let [uses, locks] = [suspect.sites, suspect.locks].map(|sites| sites.iter().filter_map(position).collect());
        Some(Unguarded { score: suspect.score, record, data, uses, rival: position(suspect.rivals.last()?), locks })
    });
    placed.collect()
}

/// Gives the path of a file that a unit names, if it is the project's. One that is not found keeps its name.
pub(super) fn paths(unit: &Unit) -> impl FnMut(&str) -> Option<String> + use<> {
    let (files, mut known) = (SourceFiles::of_unit(unit), BTreeMap::<String, Option<String>>::new());
    move |name| {
        if !known.contains_key(name) {
            let path = || files.find(name).map_or_else(|| name.to_owned(), |path| path.display().to_string());
            known.insert(name.to_owned(), is_project(name).then(path));
        }
        known[name].clone()
    }
}

/// What atomfix generates or supplies is not.
pub(crate) fn is_project(file: &str) -> bool {
    let is_ours = file.contains(".atomfix/") || file.ends_with("atomfix/test.h");
    !(file.is_empty() || is_ours || model::site::is_system_header(file) || rust::is_library_file(file) || rust::is_in_dependency(file))
}
