//! The source file of a unit that `atomfix cc` compiled, and how to read its headers again.

use std::path::{Path, PathBuf};

use capture::Unit;
use capture::cache::Cache;
use scenarios::code::interpreter::includes;
use scenarios::declarations::{Answer, Language, Outlined, Topic};
use scenarios::details::Details;

use super::compiler::language_of;
use super::target::Dialect;
use crate::base::error::Failure;
use crate::build::units;

/// The options that change how a header parses or lays out its types, and that the driver spells as the front end does.
#[rustfmt::skip]
const OF_LANGUAGE: &[&str] = &[
    "-fno-rtti", "-fblocks", "-fchar8_t", "-fno-char8_t", "-fdeclspec", "-fdelayed-template-parsing", "-fgnu89-inline", "-fms-extensions",
    "-fno-operator-names", "-fno-signed-char", "-fpack-struct=", "-fshort-enums",
];

#[derive(Clone)]
pub(super) struct Source<'a> {
    pub(super) unit: &'a Unit,
    /// Canonical, if it still exists.
    pub(super) path: PathBuf,
    /// The linkage names of the functions that it defines.
    pub(super) functions: Vec<String>,
}

impl<'a> Source<'a> {
    pub(super) fn of(all: &[&'a Unit], cache: &Cache) -> Result<Vec<Self>, Failure> {
        Ok(all.iter().zip(units::extract(all, cache)?).map(|(unit, module)| Self::new(unit, &module)).collect())
    }

    pub(super) fn new(unit: &'a Unit, module: &model::program::Module) -> Self {
        let path = unit.folder().unwrap_or(Path::new("")).join(unit.source_path(&module.name));
        let functions = module.functions.iter().map(|function| function.name.clone()).collect();
        Self { unit, path: path.canonicalize().unwrap_or(path), functions }
    }

    /// Its flags that decide how headers read, for any working folder.
    pub(super) fn dialect(&self, more: &[String]) -> Dialect {
        let unit = self.unit;
        let (words, mut flags) = (unit.parsing_arguments(), Vec::new());
        let absolute = |path: &str| unit.folder().map_or_else(|| path.into(), |folder| folder.join(path)).display().to_string();
        let mut rest = words.iter();
        while let Some(word) = rest.next() {
            match word.as_str() {
                "-I" | "-isystem" | "-iquote" | "-idirafter" => {
                    flags.extend(rest.next().into_iter().flat_map(|path| [word.clone(), absolute(path)]))
                }
                "-include" | "-imacros" => {
                    // One that is not in the unit's folder is on the search path.
                    let found =
                        |name: &String| Some(absolute(name)).filter(|path| Path::new(path).exists()).unwrap_or_else(|| name.clone());
                    flags.extend(rest.next().into_iter().flat_map(|name| [word.clone(), found(name)]));
                }
                "-D" | "-U" => flags.extend(rest.next().map(|name| format!("{word}{name}"))),
                "-target-feature" => flags.extend([word].into_iter().chain(rest.next()).map(|word| format!("-Xclang={word}"))),
                _ if let Some(path) = word.strip_prefix("-I") => flags.push(format!("-I{}", absolute(path))),
                _ if ["-D", "-U", "-std="].iter().chain(OF_LANGUAGE).any(|start| word.starts_with(start)) => flags.push(word.clone()),
                _ => {}
            }
        }
        flags.extend_from_slice(more);
        force_as_text(&mut flags);
        let language = if words.iter().any(|word| word == "-xc++") { Language::Cxx } else { Language::C };
        Dialect { language, flags, home: self.path.display().to_string() }
    }

    /// The types that it sees, with more flags and headers. Each has the headers that declare it.
    pub(super) fn outline(&self, more: &[String], headers: &[String]) -> Option<(Dialect, Vec<Outlined>, Details)> {
        let dialect = self.dialect(more);
        let source = includes(std::slice::from_ref(&dialect.home)) + &includes(headers);
        let (Answer { mut outline, .. }, mut details) = dialect.ask_in_detail(source, Topic::Outline).ok()?;
        details.modules.retain(|file, _| language_of(file.as_ref()).is_none());
        outline.iter_mut().for_each(|outlined| outlined.files.retain(|file| language_of(file.as_ref()).is_none()));
        outline.retain(|outlined| !outlined.files.is_empty());
        Some((dialect, outline, details))
    }
}

/// Passes each `-include` by clang's driver, which would take a precompiled header beside it. That fits only the flags that it was made with.
pub(super) fn force_as_text(flags: &mut [String]) {
    for at in 1..flags.len() {
        if flags[at - 1] == "-include" && flags[at] != "-Xclang" {
            flags[at - 1..=at].iter_mut().for_each(|flag| flag.insert_str(0, "-Xclang="));
        }
    }
}
