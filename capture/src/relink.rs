//! The second link: transformed modules in the place of the originals, and one runtime archive more.
//!
//! Units are compiled in parallel in a temporary folder that is removed at the end, also after an error. The linker gets
//! the arguments of the first link, with transformed objects and rebuilt archives in their places; what we add stands
//! before the first input of the user's, so that the runtime's functions win over those of every library behind it. The
//! output appears whole or not at all.
//!
//! The objects of a runtime archive are always linked, and their global symbols (hooks and interposed functions) are roots (`-u`).
//! Interposed functions must be exported, so that shared libraries bind to them, even those opened later. Linkers export a symbol that a
//! library also defines, unless told not to. So the objects are not passed as an archive, which `--exclude-libs` would hide, and
//! `version_script` adds the symbols to the user's version scripts.
//!
//! The lock runtime is linked without its definitions of libc's functions: `calls` redirects the program's calls to it.

mod added;
pub(super) mod ahead;
pub(super) mod edits;
pub(super) mod embedded;
pub(super) mod output;

use std::collections::BTreeSet;
use std::fs;
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use rayon::prelude::*;

use super::cache::Cache;
use super::files::{archive, fresh, read, store, temporary, unpack};
use super::open::{Capture, DataEnds, Part, Piece, Unit};
use super::record::{
    Giver, HARDENED_SECTION, Hardened, InputKind, LASTING_SECTION, LINK_SECTION, OBJECTS_SECTION, OutputKind, PROPERTIES_SECTION,
};
use super::section::aside;
use super::toolchain::{self, Tool};
use super::{Bypass, CaptureError, bitcode, calls, command, link_arguments, members, version_script};

/// What to link anew.
#[derive(Clone, Debug)]
pub struct Relink {
    /// For each unit, in the order of `Capture::units`: its new bitcode, or `None` if it stays as it is. Several modules, one after the
    /// other, are its parts.
    pub bitcode: Vec<Option<Vec<u8>>>,
    /// Further modules: a name for messages, and bitcode.
    pub extra_bitcode: Vec<(String, Vec<u8>)>,
    /// Static archives to link in, with all that their global symbols reach.
    pub archives: Vec<PathBuf>,
    /// Further arguments, in the compiler's form (`-lm`, `-Wl,--wrap=f`).
    pub link_args: Vec<String>,
    /// For a hardened program: from what it is made. It gets a record of its own.
    pub hardened: Option<Hardened>,
    /// Where to write the program.
    pub out: PathBuf,
}

/// Compiles what was transformed and links the program anew.
pub fn relink(capture: &Capture, relink: &Relink) -> Result<(), CaptureError> {
    relink_cached(capture, relink, None)
}

/// The same, without compiling again what the cache has.
pub fn relink_cached(capture: &Capture, relink: &Relink, cache: Option<&Cache>) -> Result<(), CaptureError> {
    assert_eq!(capture.units.len(), relink.bitcode.len(), "one entry for each unit");
    claim(&relink.out)?;
    let temporary = temporary()?;
    let clang = toolchain::find(Tool::Clang)?;
    let mut rebuilt = capture.pieces().filter(|piece| relink.bitcode[piece.units.clone()].iter().any(Option::is_some));
    rebuilt.try_for_each(|piece| embedded::check(piece, &capture.units[piece.units.clone()]))?;
    let objects = compile_units(capture, relink, cache, &clang, temporary.path())?;
    let mut extra = compile_extras(relink, &clang, temporary.path())?;
    extra.extend(objects[capture.recorded_units()..].iter().flatten().cloned());
    let mut replaced = replacements(capture, &objects, temporary.path())?;
    let program = temporary.path().join("program");
    let own = if relink.hardened.is_some() || capture.record.output == OutputKind::Shared {
        version_script::own_symbols(capture)
    } else {
        BTreeSet::new()
    };
    let mut objects = unpack(&relink.archives, &own, temporary.path())?;
    lead_calls(capture, &mut replaced, &mut extra, &mut objects, temporary.path())?;
    let runtime = Runtime::of(objects)?;
    // A stand-in passes on the program's own call, which has to reach its wrapper.
    if !runtime.has_stand_ins() {
        calls::call_past_wrappers(&runtime.objects, &capture.record.arguments)?;
    }
    let mut line = arguments(capture, replaced, &added(relink, &extra, &runtime));
    if relink.hardened.is_some() && !runtime.objects.is_empty() {
        // Before version 2.34, glibc has some of the runtime's functions in these.
        line.extend(["--push-state", "--as-needed", "-lpthread", "-ldl", "--pop-state"].map(str::to_owned));
    }
    let versioned = match (capture.record.output, &relink.hardened) {
        (OutputKind::Shared, _) => BTreeSet::new(),
        (OutputKind::Executable, Some(_)) => version_script::open_up(&mut line, capture, &runtime.interposed(), temporary.path())?,
        (OutputKind::Executable, None) => {
            // Instrumented libraries call the hooks. gold takes no pattern for them.
            let hooks = runtime.doors.iter().filter(|symbol| symbol.starts_with("__atomfix_"));
            line.splice(0..0, hooks.map(|symbol| format!("--export-dynamic-symbol={symbol}")));
            let exported = runtime.interposed().into_iter().chain(["__atomfix_*".to_owned()]).collect();
            version_script::open_up(&mut line, capture, &exported, temporary.path())?
        }
    };
    let link = |line: &[String]| {
        let mut linker = toolchain::command(&capture.record.linker);
        linker.current_dir(&capture.record.folder).args(line).arg("-o").arg(&program);
        command::run(&mut linker, &capture.record.linker.display().to_string(), &relink.out.display().to_string())
    };
    link(&line)?;
    if let Some(end) = runtime.end_in(&line).filter(|_| relink.hardened.is_some() || runtime.has_stand_ins()) {
        let moved = object::File::parse(&*read(&program)?).map(|file| DataEnds::of(&file)).unwrap_or_default();
        let padding = calls::padding(capture.data_ends, moved, temporary.path())?;
        if !padding.is_empty() {
            line.splice(end..end, padding);
            link(&line)?;
        }
    }
    version_script::unversion(&program, &versioned)?;
    if let Some(hardened) = &relink.hardened {
        edits::stripped_since(&hardened.original, &hardened.original, &program)?;
        record(capture, hardened, &program)?;
    }
    publish(&program, relink)
}

/// The calls on mutexes that the lock runtime does not see in a hardened build of this program: in the file `hardened`, or else in any that
/// [`relink`] would make.
pub fn bypasses(capture: &Capture, hardened: Option<&Path>) -> Result<Vec<Bypass>, CaptureError> {
    let temporary = temporary()?;
    let kept = replacements(capture, &vec![None; capture.units.len()], temporary.path())?;
    calls::bypasses(&callers(capture, &kept).into_iter().flatten().collect::<Vec<_>>(), capture.record.output, hardened)
}

/// Fails if the output cannot be written: told before the work begins, and leaving nothing there while it goes on.
fn claim(path: &Path) -> Result<(), CaptureError> {
    if path.is_dir() {
        return Err(CaptureError::Write { path: path.to_owned(), source: io::ErrorKind::IsADirectory.into() });
    }
    let probe = tempfile::tempfile_in(output::folder_of(path));
    probe.map(drop).map_err(|error| CaptureError::Write { path: path.to_owned(), source: error.kind().into() })
}

/// Puts a finished program in its place, whole or not at all. A hardened one is closed to the users that its original is closed to.
fn publish(program: &Path, relink: &Relink) -> Result<(), CaptureError> {
    let original = relink.hardened.as_ref().and_then(|hardened| fs::metadata(&hardened.original).ok());
    let (content, most) = (read(program)?, original.map_or(0o777, |original| original.mode() | 0o700));
    let written = fs::metadata(program).and_then(|own| output::replace_file(&relink.out, &content, own.mode() & most & 0o777));
    written.map_err(|source| CaptureError::Write { path: relink.out.clone(), source })
}

/// The new object of each unit that was transformed.
fn compile_units(
    capture: &Capture,
    relink: &Relink,
    cache: Option<&Cache>,
    clang: &Path,
    folder: &Path,
) -> Result<Vec<Option<PathBuf>>, CaptureError> {
    let work: Vec<_> = capture.units.iter().zip(&relink.bitcode).enumerate().collect();
    work.into_par_iter()
        .map(|(index, (unit, bitcode))| {
            let Some(bitcode) = bitcode else { return Ok(None) };
            let own = format!("unit{index}");
            let object = fresh(folder, &own, "unit.o")?;
            match bitcode::units(bitcode).unwrap_or_default().as_slice() {
                [] | [_] => command::compile_cached(clang, &unit.command, bitcode, (&unit.origin, cache), &object)?,
                parts => {
                    let objects = command::compile_parts(clang, &unit.command, parts, (&unit.origin, cache), &folder.join(&own))?;
                    command::join(&capture.record.linker, &objects, &unit.origin, &object)?;
                }
            }
            Ok(Some(object))
        })
        .collect()
}

fn compile_extras(relink: &Relink, clang: &Path, folder: &Path) -> Result<Vec<PathBuf>, CaptureError> {
    let compile = |(index, (name, bitcode)): (usize, &(String, Vec<u8>))| {
        let object = fresh(folder, &format!("extra{index}"), "extra.o")?;
        command::compile_extra(clang, bitcode, name, &object).map(|()| object)
    };
    relink.extra_bitcode.iter().enumerate().map(compile).collect()
}

/// For each input of the record: the file that takes its place, if one does.
fn replacements(capture: &Capture, objects: &[Option<PathBuf>], folder: &Path) -> Result<Vec<Option<PathBuf>>, CaptureError> {
    let mut replaced: Vec<Option<PathBuf>> = Vec::new();
    for (index, (input, part)) in capture.record.inputs.iter().zip(&capture.parts).enumerate() {
        let own = format!("input{index}");
        let is_new = |piece: &Piece| objects[piece.units.clone()].iter().any(Option::is_some);
        replaced.push(match part {
            Part::Object(piece) if is_new(piece) || input.kept.is_some() => Some(piece_file(capture, piece, objects, folder, &own)?),
            Part::Archive(pieces) if pieces.iter().any(is_new) => {
                let name = input.path.file_name().unwrap_or_default().to_string_lossy();
                let mut members = Vec::new();
                for (number, piece) in pieces.iter().enumerate() {
                    members.push(piece_file(capture, piece, objects, folder, &format!("{own}/{number}"))?);
                }
                let path = fresh(folder, &own, &name)?;
                archive(&path, &members, &input.path.display().to_string())?;
                Some(path)
            }
            Part::As(earlier) => replaced[*earlier].clone(),
            Part::Whole | Part::Object(_) | Part::Archive(_) => None,
        });
    }
    Ok(replaced)
}

/// The file of an object or member, under its own name: as it was, or compiled anew, joined again if it was joined.
fn piece_file(capture: &Capture, piece: &Piece, objects: &[Option<PathBuf>], folder: &Path, own: &str) -> Result<PathBuf, CaptureError> {
    let path = fresh(folder, own, &piece.name)?;
    let new = &objects[piece.units.clone()];
    match new {
        _ if new.iter().all(Option::is_none) => store(&path, &piece.content)?,
        [Some(object)] => fs::rename(object, &path).map_err(|source| CaptureError::Write { path: path.clone(), source })?,
        _ => {
            let objects: Option<Vec<_>> = new.iter().cloned().collect();
            let objects = objects.ok_or_else(|| CaptureError::DamagedInput {
                origin: piece.name.clone(),
                why: "an object made by `ld -r` can only be instrumented as a whole".to_owned(),
            })?;
            command::join(&capture.record.linker, &objects, &piece.name, &path)?;
        }
    }
    Ok(path)
}

/// For each input of the record: its file, if it may call or define what the lock runtime stands in for.
fn callers(capture: &Capture, replaced: &[Option<PathBuf>]) -> Vec<Option<PathBuf>> {
    let record = &capture.record;
    let paths = record.inputs.iter().zip(replaced).map(|(input, new)| {
        let is_sanitizer = input.path.file_name().is_some_and(|name| name.to_string_lossy().starts_with(calls::SANITIZER));
        let counts = input.giver == Giver::User || input.kind == InputKind::Shared || is_sanitizer;
        counts.then(|| new.clone().unwrap_or_else(|| record.absolute(&input.path))).filter(|path| path.exists())
    });
    paths.collect()
}

/// Has the user's inputs and the further modules call the lock runtime, if that is among the `runtime` objects.
fn lead_calls(
    capture: &Capture,
    replaced: &mut [Option<PathBuf>],
    extra: &mut [PathBuf],
    runtime: &mut Vec<PathBuf>,
    folder: &Path,
) -> Result<(), CaptureError> {
    let paths = callers(capture, replaced);
    let inputs: Vec<PathBuf> = paths.iter().flatten().chain(&*extra).cloned().collect();
    let changed = calls::lead(&inputs, runtime, capture.record.output, folder)?;
    for (place, path) in replaced.iter_mut().zip(paths) {
        *place = path.and_then(|path| changed.get(&path)).cloned().or(place.take());
    }
    for path in extra {
        *path = changed.get(path).unwrap_or(path).clone();
    }
    Ok(())
}

/// What runtime archives hold.
struct Runtime {
    objects: Vec<PathBuf>,
    /// The symbols that they define for others.
    doors: BTreeSet<String>,
}

impl Runtime {
    fn of(objects: Vec<PathBuf>) -> Result<Self, CaptureError> {
        let mut doors = BTreeSet::new();
        for path in &objects {
            let content = read(path)?;
            let object = object::File::parse(&*content)
                .map_err(|error| CaptureError::DamagedInput { origin: path.display().to_string(), why: error.to_string() })?;
            doors.extend(members::defined(&object));
        }
        Ok(Self { objects, doors })
    }

    fn has_stand_ins(&self) -> bool {
        self.doors.iter().any(|symbol| symbol.starts_with(calls::STAND_IN))
    }

    /// The place behind its last object on a link line.
    fn end_in(&self, line: &[String]) -> Option<usize> {
        let last = self.objects.last()?;
        Some(line.iter().position(|argument| Path::new(argument) == last)? + 1)
    }

    /// Functions that stand in front of a library's: the others are hooks, which only transformed modules call.
    fn interposed(&self) -> BTreeSet<String> {
        self.doors.iter().filter(|symbol| !symbol.starts_with("__atomfix_")).cloned().collect()
    }
}

/// The linker's arguments for what is added.
fn added(relink: &Relink, extra: &[PathBuf], runtime: &Runtime) -> Vec<String> {
    let mut added: Vec<String> = extra.iter().map(|path| path.display().to_string()).collect();
    for argument in &relink.link_args {
        match argument.strip_prefix("-Wl,") {
            Some(passed) => added.extend(passed.split(',').map(str::to_owned)),
            None => added.push(argument.clone()),
        }
    }
    added.extend(runtime.doors.iter().flat_map(|symbol| ["-u".to_owned(), symbol.clone()]));
    added.extend(runtime.objects.iter().map(|path| path.display().to_string()));
    added
}

fn arguments(capture: &Capture, replaced: Vec<Option<PathBuf>>, added: &[String]) -> Vec<String> {
    let record = &capture.record;
    let first = link_arguments::place_to_add(record);
    let mut line = record.arguments.clone();
    for input in link_arguments::displaced(record) {
        line[input.argument] = format!("-l:{}", input.path.file_name().unwrap_or_default().display());
    }
    for (input, path) in record.inputs.iter().zip(replaced).filter_map(|(input, path)| Some((input, path?))) {
        line[input.argument] = path.display().to_string();
    }
    line.splice(first..first, added.iter().cloned());
    link_arguments::without_side_outputs(line.into_iter())
}

/// Gives a hardened program the record of its original, with what it was made from.
fn record(capture: &Capture, hardened: &Hardened, program: &Path) -> Result<(), CaptureError> {
    let mut record = capture.record.clone();
    record.hardened = Some(hardened.clone());
    record.linked = Some(capture.units.iter().map(Unit::identity).collect());
    let text = serde_json::to_vec(&record).expect("a record has a JSON form");
    let mut objects = Vec::new();
    for (input, part) in record.inputs.iter().zip(&capture.parts) {
        if let (Some(_), Part::Object(piece)) = (input.kept, part) {
            objects.extend_from_slice(&piece.content);
        }
    }
    let mark = hardened.certificate.as_deref().unwrap_or("-").as_bytes();
    let mut sections: Vec<(&str, &[u8])> = vec![(LINK_SECTION, &text), (HARDENED_SECTION, mark), (LASTING_SECTION, mark)];
    if !objects.is_empty() {
        sections.push((OBJECTS_SECTION, &objects));
    }
    sections.extend(capture.properties.as_deref().map(|properties| (PROPERTIES_SECTION, properties)));
    aside::attach(program, &record.arguments, &sections).map_err(|source| CaptureError::Write { path: program.to_owned(), source })
}
