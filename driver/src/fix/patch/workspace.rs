//! Compiles a program's units with edited copies of its source files. The originals are never written.

mod view;

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, OnceLock};

use capture::{CaptureError, Unit};
use model::program::Program;
use proposer::change::decode;
use proposer::{Preprocessed, SourceFile, Sources};

use self::view::remapped;
pub(super) use self::view::{DELETED, Overlay, real_path};
use super::branches;
use super::declarations::Declarations;
use crate::base::error::Failure;
use crate::base::input;
use crate::base::parallel::in_parallel;
use crate::build::gated::Subject;
use crate::build::outlined::outlines;
use crate::build::source_files::SourceFiles;
use crate::build::units;

/// The judge needs the names of all members, which clang leaves out of some units even with `-g`.
const FULL_DEBUG_INFORMATION: [&str; 2] = ["-debug-info-kind=standalone", "-dwarf-version=5"];

/// The flags under which a patch must add no warning.
#[derive(Clone, Copy)]
pub(super) enum Warnings {
    /// The project's own.
    Own,
    /// The common ones too.
    Common,
}

/// Bitcode, and the warnings that came with it.
type Compiled = (Vec<u8>, Vec<String>);

/// A unit of the program or of one of its libraries.
struct Part {
    /// Indices of the linked file and of the unit in it.
    place: [usize; 2],
    unit: Unit,
    source: String,
    /// `None` if its source is gone.
    preprocessed: Option<Preprocessed>,
    /// Its warnings and its bitcode when it is compiled again without edits, for each kind of [`Warnings`].
    unedited: [OnceLock<Option<Compiled>>; 2],
    /// Whether its debug information names all members that it uses.
    is_described: OnceLock<bool>,
}

pub(super) struct Workspace {
    original: Subject,
    parts: Vec<Part>,
    /// The project's files that are as they were compiled, by the compiler's names.
    files: BTreeMap<String, SourceFile>,
    /// The others: missing, ambiguous, or newer than the program.
    stale: BTreeSet<String>,
    /// The symbolic links in the compiler's names.
    links: BTreeSet<PathBuf>,
    unedited: OnceLock<Arc<Declarations>>,
    /// How many versions were compiled.
    compiled: AtomicU32,
    /// How many units are compiled at a time.
    jobs: usize,
}

impl Workspace {
    pub(super) fn open(subject: &Subject, program: &Program, jobs: usize) -> Result<Self, Failure> {
        let mut parts = Vec::new();
        for (file, linked) in subject.linked.iter().enumerate() {
            let modules = units::extract(&linked.capture.units.iter().collect::<Vec<_>>(), &subject.project.cache())?;
            parts.extend(linked.capture.units.iter().zip(modules).enumerate().map(|(n, (unit, module))| Part {
                place: [file, n],
                unit: unit.clone(),
                source: unit.source_path(&module.name),
                preprocessed: None,
                unedited: Default::default(),
                is_described: OnceLock::new(),
            }));
        }
        let preprocessed = in_parallel(&parts, jobs, |part| part.preprocess(&[]));
        parts.iter_mut().zip(preprocessed).for_each(|(part, preprocessed)| part.preprocessed = preprocessed);

        let finder = SourceFiles::of(&subject.project.program, &subject.linked);
        let included: BTreeSet<&str> = parts.iter().flat_map(Part::files).collect();
        let stale = included.iter().filter(|name| finder.find(name).is_none()).map(|&name| name.to_owned()).collect();
        let own: BTreeSet<_> = included.iter().filter_map(|name| finder.find(name)).collect();
        let positions = program.functions.iter().flat_map(|function| &function.nodes).flat_map(|node| &node.source.0);
        let read = |name: &str| named_file(name, &finder.find(name).filter(|path| own.contains(path))?);
        let names: BTreeSet<&str> = positions.map(|position| &*position.file).chain(included).collect();
        let files = names.into_iter().filter_map(read).collect();
        let spelled: BTreeSet<PathBuf> = parts.iter().flat_map(|part| part.files().map(|name| spelled(&part.unit, name))).collect();
        let links = spelled.iter().flat_map(|path| path.ancestors()).filter(|path| path.is_symlink()).map(Path::to_owned).collect();
        Ok(Self { original: subject.clone(), parts, files, stale, links, unedited: OnceLock::new(), compiled: AtomicU32::new(0), jobs })
    }

    /// The project's files, by the compiler's names.
    pub(super) fn files(&self) -> &BTreeMap<String, SourceFile> {
        &self.files
    }

    /// The files of an overlay that only the edited program is compiled from, by the compiler's names.
    pub(super) fn new_files(&self, overlay: &Overlay) -> Result<BTreeMap<String, SourceFile>, Failure> {
        if overlay.keys().all(|path| self.has(path)) {
            return Ok(BTreeMap::new());
        }
        let (edited, (_copies, remaps)) = (self.edited(overlay), remapped(overlay, &self.links)?);
        let mut units: Vec<(&Unit, &str)> = edited.iter().map(|part| (&part.unit, &*part.source)).collect();
        let patched = if offered(&edited, overlay).is_empty() { None } else { self.compile(overlay, Warnings::Own)?.ok() };
        for (new, old) in patched.iter().flat_map(|patched| &patched.linked).zip(&self.original.linked) {
            units.extend(new.capture.units[old.capture.units.len()..].iter().map(|unit| (unit, &*unit.origin)));
        }
        let files = in_parallel(&units, self.jobs, |&(unit, source)| {
            let file = |name: &str| {
                let (path, text) = overlay.get_key_value(real_path(&spelled(unit, name)).to_str()?)?;
                (!self.has(path)).then(|| (name.to_owned(), SourceFile { path: path.clone(), text: text.clone() }))
            };
            Preprocessed::parse(&capture::preprocess(unit, source, &remaps).unwrap_or_default())
                .files()
                .filter_map(file)
                .collect::<Vec<_>>()
        });
        Ok(files.into_iter().flatten().collect())
    }

    fn has(&self, path: &str) -> bool {
        self.files.values().any(|file| file.path == path)
    }

    /// Those of these files that are Rust and lie in the workspace, by the compiler's names.
    pub(super) fn rust_files<'n>(&self, names: impl Iterator<Item = &'n str>) -> BTreeMap<String, SourceFile> {
        let finder = SourceFiles::of(&self.original.project.program, &self.original.linked);
        let own = names.filter(|name| model::rust::is_source(name) && Path::new(name).is_relative());
        own.filter_map(|name| named_file(name, &finder.find(name)?)).collect()
    }

    /// The sources with some edits.
    pub(super) fn sources(&self, overlay: &Overlay) -> Result<Sources, Failure> {
        let mut files = self.files.clone();
        for file in files.values_mut() {
            overlay.get(&file.path).into_iter().for_each(|text| file.text.clone_from(text));
        }
        files.extend(self.new_files(overlay)?);
        Ok(Sources::new(&files, &self.preprocessed(overlay)?))
    }

    pub(super) fn preprocessed(&self, overlay: &Overlay) -> Result<Vec<Preprocessed>, Failure> {
        let (_copies, remaps) = remapped(overlay, &self.links)?;
        let units = in_parallel(&self.parts, self.jobs, |part| {
            if self.is_edited(part, overlay) { part.preprocess(&remaps) } else { part.preprocessed.clone() }
        });
        Ok(units.into_iter().flatten().collect())
    }

    /// Where the compiler's facts of those sources come from.
    pub(super) fn declarations(&self, overlay: &Overlay) -> Result<Arc<Declarations>, Failure> {
        let new = || {
            let paths = |part: &Part| part.files().filter_map(|name| Some(self.files.get(name)?.path.clone())).collect();
            let readable = self.parts.iter().filter(|part| part.preprocessed.is_some());
            Ok(Arc::new(Declarations::new(
                readable.map(|part| (part.unit.clone(), part.source.clone(), paths(part))),
                remapped(overlay, &self.links)?,
            )))
        };
        match self.unedited.get().filter(|_| overlay.is_empty()) {
            Some(known) => Ok(Arc::clone(known)),
            None if overlay.is_empty() => new().inspect(|own| _ = self.unedited.set(Arc::clone(own))),
            None => new(),
        }
    }

    fn is_edited(&self, part: &Part, overlay: &Overlay) -> bool {
        let is_changed = |name: &str| match self.files.get(name) {
            Some(file) => overlay.contains_key(&file.path),
            None => overlay.contains_key(&*real_path(&spelled(&part.unit, name)).to_string_lossy()),
        };
        // A new header may come earlier in the search path.
        let is_hidden =
            |name: &str| overlay.keys().map(Path::new).any(|new| new.file_name() == Path::new(name).file_name() && !new.exists());
        part.files().any(|name| is_changed(name) || (name != part.source && is_hidden(name)))
    }

    fn is_deleted(&self, part: &Part, overlay: &Overlay) -> bool {
        self.files.get(&part.source).and_then(|file| overlay.get(&file.path)).is_some_and(|text| text == DELETED)
    }

    /// The parts that some edits change.
    fn edited(&self, overlay: &Overlay) -> Vec<&Part> {
        let edits_header = overlay
            .keys()
            .filter(|path| self.has(path))
            .any(|path| self.parts.iter().all(|part| self.files.get(&part.source).is_none_or(|file| file.path != *path)));
        self.parts.iter().filter(|part| self.is_edited(part, overlay) || (edits_header && part.preprocessed.is_none())).collect()
    }

    fn stale_file(&self, overlay: &Overlay) -> Option<&str> {
        self.edited(overlay).into_iter().flat_map(Part::files).find(|name| self.stale.contains(*name))
    }

    /// Whether some edits change the program, and its sources are as they were compiled.
    pub(super) fn can_build(&self, overlay: &Overlay) -> bool {
        self.parts.iter().any(|part| self.is_edited(part, overlay)) && self.stale_file(overlay).is_none()
    }

    /// The error for the diff in `file` if that is not so.
    pub(super) fn refuse_unrelated(&self, file: &Path, overlay: &Overlay) -> Result<(), Failure> {
        let program = self.original.program.display();
        match self.stale_file(overlay).or(self.stale.first().map(String::as_str)) {
            _ if self.can_build(overlay) => Ok(()),
            Some(name) => {
                Err(Failure::usage(format!("{name}: missing, or newer than {program}"), "build the program again, without the patch"))
            }
            None => Err(Failure::usage(
                format!("{}: it edits no source of {program}", file.display()),
                "name a program that is built from a file of the patch",
            )),
        }
    }

    /// A version in which the parts that some edits change have the debug information that [`Self::compile`] gives them.
    pub(super) fn described(&self, version: &Subject, overlay: &Overlay) -> Result<Subject, Failure> {
        let (mut version, mut parts) = (version.clone(), self.edited(overlay));
        parts.retain(|part| {
            part.is_described.get() == Some(&false)
                && version.linked[part.place[0]].capture.units[part.place[1]].bitcode == part.unit.bitcode
        });
        for (part, unedited) in parts.iter().zip(in_parallel(&parts, self.jobs, |part| part.unedited(Warnings::Common).cloned())) {
            let (bitcode, _) =
                unedited.ok_or_else(|| Failure::usage(format!("{}: it no longer compiles", part.source), "build the program again"))?;
            version.linked[part.place[0]].capture.units[part.place[1]].bitcode = bitcode;
        }
        Ok(version)
    }

    /// A `version`, which has the edits `own`, with all inline functions and all members of some `templates`. It can only be read, not
    /// linked. That is done in one part for each of the `paths`. `None` if the sources do not compile so.
    pub(super) fn unabridged(
        &self,
        version: &Subject,
        own: &Overlay,
        (overlay, paths): (&Overlay, &[&String]),
        templates: &BTreeSet<String>,
    ) -> Result<Option<Subject>, Failure> {
        let (mut version, scratch) = (version.clone(), input::scratch()?);
        for part in self.users(overlay, paths) {
            let (mut own, Some(source)) = (own.clone(), self.files.get(&part.source)) else { return Ok(None) };
            let text = own.entry(source.path.clone()).or_insert_with(|| source.text.clone());
            text.extend(templates.iter().map(|instance| format!("\ntemplate class {instance};\n")));
            let (_copies, mut more) = remapped(&own, &self.links)?;
            more.extend(FULL_DEBUG_INFORMATION.into_iter().chain(["-femit-all-decls"]).map(OsString::from));
            let Ok(bitcode) = capture::recompile(&part.unit, &part.source, &more, scratch.path()) else { return Ok(None) };
            version.linked[part.place[0]].capture.units[part.place[1]].bitcode = bitcode;
        }
        Ok(Some(version))
    }

    /// For each of these files, the first part that has it and that `overlay` keeps.
    fn users(&self, overlay: &Overlay, paths: &[&String]) -> impl Iterator<Item = &Part> {
        let has = |part: &Part, path: &str| part.files().any(|name| self.files.get(name).is_some_and(|file| file.path == path));
        let users = paths.iter().filter_map(|path| self.parts.iter().find(|part| has(part, path) && !self.is_deleted(part, overlay)));
        users.map(|part| (part.place, part)).collect::<BTreeMap<_, _>>().into_values()
    }

    /// Why some edits no longer compile under an `#if` that this build does not take, if they do not.
    pub(super) fn broken_branch(&self, overlay: &Overlay) -> Result<Option<String>, Failure> {
        let ((_copies, remaps), scratch) = (remapped(overlay, &self.links)?, input::scratch()?);
        let changed =
            self.files.values().filter_map(|file| Some(branches::changed_words(&file.text, overlay.get(&file.path)?))).flatten().collect();
        for part in self.users(overlay, &Vec::from_iter(overlay.keys())) {
            let files: BTreeSet<&str> = part.files().collect();
            let texts: Vec<&str> = files.iter().filter_map(|name| overlay.get(&self.files.get(*name)?.path)).map(String::as_str).collect();
            let (names, mut defined) = (branches::macros(&texts, &changed), None);
            for name in names {
                let defined = defined.get_or_insert_with(|| capture::preprocess(&part.unit, &part.source, &[]).unwrap_or_default());
                let flag = format!("-{}{name}", if defined.contains(&format!("#define {name} ")) { 'U' } else { 'D' });
                let compile = |more: &[OsString]| {
                    capture::recompile(&part.unit, &part.source, &[more, &[flag.clone().into()]].concat(), scratch.path())
                };
                if let Err(CaptureError::ToolFailed { stderr, .. }) = compile(&remaps)
                    && compile(&[]).is_ok()
                {
                    return Ok(Some(format!("does not compile with {flag}: {}", first_error(&stderr))));
                }
            }
        }
        Ok(None)
    }

    /// The program with some edits, or why they cannot be compiled.
    pub(super) fn compile(&self, overlay: &Overlay, warnings: Warnings) -> Result<Result<Subject, String>, Failure> {
        if let Some(name) = self.stale_file(overlay) {
            return Ok(Err(format!("cannot be built, since {name} is missing or newer than the program")));
        }
        let edited = self.edited(overlay);
        let unknown: Vec<&Part> = edited.iter().copied().filter(|part| part.is_described.get().is_none()).collect();
        for (part, outline) in
            unknown.iter().zip(outlines(&unknown.iter().map(|part| &part.unit).collect::<Vec<_>>(), &self.original.project.cache())?)
        {
            let is_named = |field: &outline::Field| {
                field.member.is_some() || field.record.starts_with("std::") || field.record.starts_with("__gnu_cxx::")
            };
            part.is_described.get_or_init(|| !outline.records.is_empty() && outline.fields.iter().all(is_named));
        }
        let (_copies, remaps) = remapped(overlay, &self.links)?;
        let (mut subject, edits) = (self.original.clone(), serde_json::to_vec(overlay).expect("texts have a JSON form"));
        let compile = |part: &&Part| if self.is_deleted(part, overlay) { empty_unit().map(Ok) } else { part.compile(&remaps, warnings) };
        for (part, compiled) in edited.iter().zip(in_parallel(&edited, self.jobs, compile)) {
            match compiled? {
                Ok(bitcode) => subject.linked[part.place[0]].capture.units[part.place[1]].bitcode = bitcode,
                Err(why) => return Ok(Err(why)),
            }
        }
        self.add_sources(&mut subject, overlay, &remaps)?;
        // Builds are cached under this name. Each version deletes its own, so two with the same edits must not share it.
        let number = self.compiled.fetch_add(1, Ordering::Relaxed).to_le_bytes();
        for capture in subject.linked.iter_mut().map(|linked| &mut linked.capture) {
            capture.build = blake3::hash(&[capture.build.as_bytes(), &edits, &number].concat()).to_hex().to_string();
        }
        Ok(Ok(subject))
    }

    /// Links each new source file into the first library or program that needs it. One that does not compile may be for another platform.
    fn add_sources(&self, subject: &mut Subject, overlay: &Overlay, remaps: &[OsString]) -> Result<(), Failure> {
        let (more, mut taken) = ([remaps, &FULL_DEBUG_INFORMATION.map(OsString::from)].concat(), BTreeSet::new());
        for edited in self.edited(overlay).chunk_by(|one, other| one.place[0] == other.place[0]) {
            let (file, scratch, mut units) = (edited[0].place[0], input::scratch()?, offered(edited, overlay));
            units.retain(|unit| !taken.contains(&unit.origin));
            units.retain_mut(|unit| capture::recompile(unit, &unit.origin, &more, scratch.path()).map(|new| unit.bitcode = new).is_ok());
            if !units.is_empty() {
                let capture = &mut subject.linked[file].capture;
                capture.add_needed(&self.original.linked[file].capture, &units, scratch.path())?.map_err(|[one, other]| {
                    let what = format!("the patch adds {one} and {other}, which define the same symbol");
                    Failure::usage(what, "keep only the file that this build uses in the diff")
                })?;
                taken.extend(capture.units.iter().map(|unit| unit.origin.clone()));
            }
        }
        Ok(())
    }
}

impl Part {
    fn files(&self) -> impl Iterator<Item = &str> {
        self.preprocessed.iter().flat_map(Preprocessed::files).chain([&*self.source])
    }

    fn preprocess(&self, remaps: &[OsString]) -> Option<Preprocessed> {
        Some(Preprocessed::parse(&capture::preprocess(&self.unit, &self.source, remaps).ok()?))
    }

    fn recompile(&self, remaps: &[OsString], warnings: Warnings) -> Result<Result<Compiled, CaptureError>, Failure> {
        let debug = FULL_DEBUG_INFORMATION.iter().filter(|_| self.is_described.get() == Some(&false)).map(OsString::from);
        let compile = match warnings {
            Warnings::Own => capture::recompile_with_own_warnings,
            Warnings::Common => capture::recompile_with_warnings,
        };
        Ok(compile(&self.unit, &self.source, &remaps.iter().cloned().chain(debug).collect::<Vec<_>>(), input::scratch()?.path()))
    }

    fn unedited(&self, warnings: Warnings) -> Option<&Compiled> {
        self.unedited[warnings as usize].get_or_init(|| self.recompile(&[], warnings).ok()?.ok()).as_ref()
    }

    fn compile(&self, remaps: &[OsString], flags: Warnings) -> Result<Result<Vec<u8>, String>, Failure> {
        let (bitcode, warnings) = match self.recompile(remaps, flags)? {
            Ok(compiled) => compiled,
            Err(CaptureError::ToolFailed { stderr, .. }) => return Ok(Err(format!("does not compile: {}", first_error(&stderr)))),
            Err(error) => return Err(error.into()),
        };
        let known = || self.unedited(flags).map_or(&[][..], |(_, warnings)| warnings);
        let count = |all: &[String], one: &String| all.iter().filter(|other| *other == one).count();
        let new = warnings.iter().find(|warning| count(&warnings, warning) > count(known(), warning));
        Ok(new.map_or(Ok(bitcode), |warning| Err(format!("adds a warning: {warning}"))))
    }
}

/// A unit for each new source file, with the flags of the nearest of the `edited` parts.
fn offered(edited: &[&Part], overlay: &Overlay) -> Vec<Unit> {
    let unit = |path: &String| {
        let shared =
            |part: &Part| real_path(&spelled(&part.unit, &part.source)).iter().zip(Path::new(path)).take_while(|(a, b)| a == b).count();
        edited.iter().filter_map(|part| Some((shared(part), part.unit.sibling(path)?))).max_by_key(|(shared, _)| *shared)
    };
    overlay.keys().filter(|path| !Path::new(path).exists()).filter_map(unit).map(|(_, unit)| unit).collect()
}

/// The bitcode that takes the place of a deleted source file.
fn empty_unit() -> Result<Vec<u8>, Failure> {
    Ok(capture::c_to_bitcode("", &[], input::scratch()?.path())?)
}

/// The path by which the compiler reaches a file of a unit.
fn spelled(unit: &Unit, name: &str) -> PathBuf {
    unit.folder().unwrap_or(Path::new(".")).join(name)
}

fn first_error(stderr: &str) -> String {
    let error = stderr.lines().find_map(|line| line.split_once("error: "));
    error.map_or_else(|| stderr.trim().to_owned(), |(place, error)| format!("{}{error}", place.trim_end_matches("fatal ")))
}

/// Why a patched program does not link.
pub(super) fn unlinked(failure: &Failure) -> String {
    format!("does not link: {}", failure.what.lines().take(3).collect::<Vec<_>>().join(" "))
}

fn named_file(name: &str, path: &Path) -> Option<(String, SourceFile)> {
    Some((name.to_owned(), SourceFile { text: decode(&std::fs::read(path).ok()?), path: path.to_str()?.to_owned() }))
}
