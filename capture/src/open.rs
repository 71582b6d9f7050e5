//! From a program to the bitcode of everything that was linked into it.
//!
//! The user's static inputs must be unchanged since the link; start-up files and libraries that the compiler added may be updated. An
//! archive member counts only if the link pulled it in. The program's own bitcode section shows that, since linkers concatenate it from the
//! objects that they use. For a hardened program, the link record says what it was linked from.

mod archive;

use std::collections::BTreeSet;
use std::fs;
use std::io::{self, Read};
use std::ops::Range;
use std::path::{Path, PathBuf};

use model::program::{Gap, Uncovered};
use object::{Object, ObjectSection, ObjectSymbol};

use super::link_arguments::{self, scripts};
use super::moved::Move;
use super::record::{Giver, Input, InputKind, LINK_SECTION, LinkRecord, OBJECTS_SECTION, OutputKind, PROPERTIES_SECTION, RECORD_VERSION};
use super::section::{self, aside};
use super::{CaptureError, bitcode, command, coverage, find, members};

/// A program, taken apart.
#[derive(Clone, Debug)]
pub struct Capture {
    /// How it was linked.
    pub record: LinkRecord,
    /// The bitcode in it, in link order.
    pub units: Vec<Unit>,
    /// What has no bitcode.
    pub uncovered: Vec<Uncovered>,
    /// The identity of the build: a hash, in hex, over the linker's arguments and the inputs.
    pub build: String,
    /// What `atomfix enforce` stored in it. A hardened program that is linked from this capture stores the same.
    pub properties: Option<Vec<u8>>,
    /// One for each input of the record.
    pub(super) parts: Vec<Part>,
    pub(super) data_ends: DataEnds,
}

/// The sections of writable data, each with its type.
pub(super) const DATA_SECTIONS: [(&str, &str); 2] = [("data", "progbits"), ("bss", "nobits")];

/// The address at which each of those ends in a linked file.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct DataEnds(pub(super) [Option<u64>; 2]);

impl DataEnds {
    pub(super) fn of(file: &object::File<'_>) -> Self {
        let end = |(name, _)| file.section_by_name(&format!(".{name}")).map(|section| section.address().wrapping_add(section.size()));
        Self(DATA_SECTIONS.map(end))
    }
}

impl Capture {
    /// Whether linked code with bitcode refers to one of these external symbols.
    #[must_use]
    pub fn imports_any(&self, names: &[&str]) -> bool {
        let linked = self.pieces().filter(|piece| !piece.units.is_empty());
        linked
            .filter_map(|piece| object::File::parse(&*piece.content).ok())
            .any(|file| file.symbols().any(|symbol| symbol.is_undefined() && symbol.name().is_ok_and(|name| names.contains(&name))))
    }

    /// The folders that units were compiled in, to which their source paths are relative.
    #[must_use]
    pub fn source_folders(&self) -> BTreeSet<PathBuf> {
        self.units.iter().filter_map(Unit::folder).map(Path::to_owned).collect()
    }

    /// The units that come from static libraries.
    pub fn archived(&self) -> impl Iterator<Item = &Unit> {
        let members = self.parts.iter().flat_map(|part| if let Part::Archive(pieces) = part { &pieces[..] } else { &[] });
        members.flat_map(|piece| &self.units[piece.units.clone()])
    }

    /// The user's objects outside of archives, each with its units.
    pub fn objects(&self) -> impl Iterator<Item = (&[u8], &[Unit])> {
        let pieces = self.parts.iter().filter_map(|part| if let Part::Object(piece) = part { Some(piece) } else { None });
        pieces.map(|piece| (&*piece.content, &self.units[piece.units.clone()]))
    }

    /// The symbols that only discarded code refers to, if the link of this `program` discarded sections. Nothing need define them.
    #[must_use]
    pub fn unneeded_imports(&self, program: &Path) -> BTreeSet<String> {
        let names = |content: &[u8], is_fit: fn(&object::Symbol<'_, '_>) -> bool| -> BTreeSet<String> {
            let file = object::File::parse(content);
            let symbols = file.iter().flat_map(|file| file.symbols().chain(file.dynamic_symbols())).filter(is_fit);
            symbols.filter_map(|symbol| Some(symbol.name().ok().filter(|name| !name.is_empty())?.to_owned())).collect()
        };
        let discards = self.record.arguments.iter().any(|word| word.ends_with("-gc-sections"));
        let Some(Ok(linked)) = discards.then(|| fs::read(program)) else { return BTreeSet::new() };
        let is_import =
            |symbol: &object::Symbol<'_, '_>| symbol.is_undefined() && !symbol.is_weak() && symbol.kind() != object::SymbolKind::Tls;
        &self.pieces().flat_map(|piece| names(&piece.content, is_import)).collect() - &names(&linked, |symbol| !symbol.is_undefined())
    }

    /// The symbols that generated code finds in `linked`, the output of this link: those that a program defines or a library exports.
    #[must_use]
    pub fn visible_symbols(&self, linked: &Path) -> BTreeSet<String> {
        let content = fs::read(linked).unwrap_or_default();
        let Ok(file) = object::File::parse(&*content) else { return BTreeSet::new() };
        let symbols = if self.record.output == OutputKind::Shared { file.dynamic_symbols() } else { file.symbols() };
        symbols.filter(|symbol| !symbol.is_undefined()).filter_map(|symbol| Some(symbol.name().ok()?.to_owned())).collect()
    }

    /// The user's objects and archive members.
    pub(super) fn pieces(&self) -> impl Iterator<Item = &Piece> {
        self.parts.iter().flat_map(|part| match part {
            Part::Object(piece) => std::slice::from_ref(piece),
            Part::Archive(pieces) => pieces,
            Part::Whole | Part::As(_) => &[],
        })
    }
}

/// One module, as the front end made it.
#[derive(Clone, Debug)]
pub struct Unit {
    /// The object or archive member it comes from, for messages.
    pub origin: String,
    /// The source file's name.
    pub module: String,
    /// The module.
    pub bitcode: Vec<u8>,
    /// The arguments of `clang -cc1` that compiled it.
    pub(super) command: Vec<String>,
}

impl Unit {
    /// Whether it comes from a static library: its origin is then `ARCHIVE(MEMBER)`.
    #[must_use]
    pub fn is_in_archive(&self) -> bool {
        self.origin.ends_with(')')
    }

    /// The path by which the compiler finds its source, given the name of its module, which may be mapped.
    #[must_use]
    pub fn source_path(&self, name: &str) -> String {
        let exists = |path: &str| self.folder().unwrap_or(Path::new("")).join(path).is_file();
        let origin =
            || self.prefix_maps().filter_map(|(from, to)| Some(format!("{from}{}", name.strip_prefix(to)?))).find(|path| exists(path));
        (!exists(name)).then(origin).flatten().unwrap_or_else(|| name.to_owned())
    }

    /// Adds an argument of `clang -cc1` for when it is compiled again.
    pub fn add_argument(&mut self, argument: &str) {
        self.command.push(argument.to_owned());
    }

    /// What tells it from others: BLAKE3 of its bitcode, in hex.
    pub(super) fn identity(&self) -> String {
        blake3::hash(&self.bitcode).to_hex().to_string()
    }
}

/// What a second link may replace an input by.
#[derive(Clone, Debug)]
pub(super) enum Part {
    /// Nothing: it is linked as it is.
    Whole,
    /// An object.
    Object(Piece),
    /// An archive's members.
    Archive(Vec<Piece>),
    /// What takes the place of an earlier input of the same name: link lines repeat libraries.
    As(usize),
}

/// An object or a member of an archive.
#[derive(Clone, Debug)]
pub(super) struct Piece {
    /// Its file name.
    pub(super) name: String,
    /// What it was.
    pub(super) content: Vec<u8>,
    /// Its units, as indices of `Capture::units`. Empty: it stays as it is.
    pub(super) units: Range<usize>,
    /// Why it has none.
    bare: Option<&'static str>,
}

/// Reads a program that `atomfix cc` linked.
pub fn open(program: &Path) -> Result<Capture, CaptureError> {
    let capture = open_any(program)?;
    if capture.record.output == OutputKind::Shared { Err(CaptureError::SharedLibrary { path: program.to_owned() }) } else { Ok(capture) }
}

/// Reads a program or a shared library.
pub fn open_any(program: &Path) -> Result<Capture, CaptureError> {
    let content = read_program(program).map_err(|source| CaptureError::Read { path: program.to_owned(), source })?;
    let file = parse(program, &content)?;
    let data = |name: &str| aside::read(&file, name);
    let text = data(LINK_SECTION).ok_or_else(|| CaptureError::NotRecorded { path: program.to_owned() })?;
    let record = record(program, &text)?;
    let noted = data(scripts::SECTION).unwrap_or_default();
    let build = record.hardened.as_ref().map_or_else(|| build(&record, &noted), |hardened| hardened.original_hash.clone());
    let Located { record, contents, moved } = locate(program, record, &data(OBJECTS_SECTION).unwrap_or_default())?;
    let changed = [scripts::changed(&record, &noted), link_arguments::misread(&record)].concat();
    if !changed.is_empty() {
        return Err(CaptureError::Stale { path: program.to_owned(), changed, gone: Vec::new() });
    }
    let linked = bitcode::units_of(&file).unwrap_or_default();
    let properties = data(PROPERTIES_SECTION);
    let data_ends = DataEnds::of(&file);
    let mut capture = Capture { build, record, properties, data_ends, units: Vec::new(), uncovered: Vec::new(), parts: Vec::new() };
    for (index, content) in contents.into_iter().enumerate() {
        let input = capture.record.inputs[index].clone();
        let earlier = capture.record.inputs[..index].iter().position(|earlier| earlier.kept.is_none() && earlier.path == input.path);
        let part = match earlier {
            Some(earlier) if input.kept.is_none() => Part::As(earlier),
            _ => take(&mut capture, &input, content)?,
        };
        capture.parts.push(part);
    }
    match &capture.record {
        LinkRecord { linked: Some(linked), .. } => {
            let linked: BTreeSet<String> = linked.iter().cloned().collect();
            keep_linked(&mut capture, |unit| linked.contains(&unit.identity()));
        }
        LinkRecord { hardened: None, .. } => keep_linked_by_bitcode(&mut capture, &linked),
        // Nothing tells; then every member counts.
        LinkRecord { linked: None, .. } => {}
    }
    if let Some(moved) = moved {
        capture.units.iter_mut().flat_map(|unit| &mut unit.command).for_each(|argument| moved.argument(argument));
    }
    Ok(capture)
}

/// A record whose paths lead to its inputs, and what these hold.
struct Located {
    record: LinkRecord,
    contents: Vec<Vec<u8>>,
    moved: Option<Move>,
}

/// Finds the inputs where they were, or else where they went together with the program.
fn locate(program: &Path, record: LinkRecord, objects: &[u8]) -> Result<Located, CaptureError> {
    let in_place = contents(program, &record, objects);
    let moves = if in_place.is_ok() && record.folder.is_dir() { Vec::new() } else { Move::candidates(&record, program) };
    for moved in moves {
        let record = moved.record(record.clone());
        let is_there = |input: &Input| input.kept.is_some() || input.giver == Giver::Compiler || record.absolute(&input.path).exists();
        if record.inputs.iter().all(is_there)
            && let Ok(contents) = contents(program, &record, objects)
        {
            return Ok(Located { record, contents, moved: Some(moved) });
        }
    }
    Ok(Located { record, contents: in_place?, moved: None })
}

/// Whether a file is a hardened program.
#[must_use]
pub fn is_hardened(file: &Path) -> bool {
    find::hardened_mark(file).is_some() || find::record_of(file).is_some_and(|record| record.hardened.is_some())
}

/// All of an ELF file, and only the start of anything else.
fn read_program(path: &Path) -> io::Result<Vec<u8>> {
    let (mut file, mut content) = (fs::File::open(path)?, Vec::new());
    file.by_ref().take(4096).read_to_end(&mut content)?;
    if section::is_elf64(&content) {
        file.read_to_end(&mut content)?;
    }
    Ok(content)
}

fn parse<'a>(program: &Path, content: &'a [u8]) -> Result<object::File<'a>, CaptureError> {
    if content.starts_with(b"#!") && content.windows(15).take(4096).any(|window| window == b"libtool wrapper") {
        let name = program.file_name().unwrap_or_default();
        return Err(CaptureError::LibtoolScript { path: program.to_owned(), program: program.with_file_name(".libs").join(name) });
    }
    let not_elf = || CaptureError::NotElf { path: program.to_owned() };
    if !section::is_elf64(content) {
        return Err(not_elf());
    }
    object::File::parse(content).map_err(|_| not_elf())
}

fn record(program: &Path, text: &[u8]) -> Result<LinkRecord, CaptureError> {
    let damaged = |why: String| CaptureError::DamagedRecord { path: program.to_owned(), section: LINK_SECTION, why };
    let record: LinkRecord = serde_json::from_slice(text).map_err(|error| damaged(error.to_string()))?;
    if record.version != RECORD_VERSION {
        return Err(damaged(format!("version {} is not known to this atomfix, which reads {RECORD_VERSION}", record.version)));
    }
    match record.inputs.iter().find(|input| input.argument >= record.arguments.len()) {
        Some(input) => Err(damaged(format!("it has no argument {}", input.argument))),
        None => Ok(record),
    }
}

/// What each input holds, checked against the record.
fn contents(program: &Path, record: &LinkRecord, objects: &[u8]) -> Result<Vec<Vec<u8>>, CaptureError> {
    let mut contents = Vec::new();
    let (mut changed, mut gone): (Vec<PathBuf>, Vec<PathBuf>) = (Vec::new(), Vec::new());
    for input in &record.inputs {
        let content = match input.kept {
            Some(kept) => {
                let part = kept.offset.checked_add(kept.length).and_then(|end| objects.get(kept.offset..end));
                let why = || format!("the stored copy of {} is out of bounds", input.path.display());
                let damaged = || CaptureError::DamagedRecord { path: program.to_owned(), section: OBJECTS_SECTION, why: why() };
                part.ok_or_else(damaged)?.to_vec()
            }
            None if input.kind == InputKind::Shared || input.giver == Giver::Compiler => Vec::new(),
            None => match fs::read(record.absolute(&input.path)) {
                Ok(content) => content,
                Err(error) if error.kind() == io::ErrorKind::NotFound => {
                    gone.push(input.path.clone());
                    Vec::new()
                }
                Err(source) => return Err(CaptureError::Read { path: record.absolute(&input.path), source }),
            },
        };
        let is_same = || input.hash.as_ref().is_none_or(|hash| *hash == members::hash(&record.absolute(&input.path), &content));
        if input.giver == Giver::User && gone.last() != Some(&input.path) && !is_same() {
            changed.push(input.path.clone());
        }
        contents.push(content);
    }
    if changed.is_empty() && gone.is_empty() { Ok(contents) } else { Err(CaptureError::Stale { path: program.to_owned(), changed, gone }) }
}

fn build(record: &LinkRecord, scripts: &[u8]) -> String {
    let mut hasher = blake3::Hasher::new();
    for argument in &record.arguments {
        hasher.update(argument.as_bytes()).update(&[0]);
    }
    for input in record.inputs.iter().filter(|input| input.giver == Giver::User) {
        hasher.update(input.path.as_os_str().as_encoded_bytes()).update(&[0]).update(input.hash.as_deref().unwrap_or_default().as_bytes());
    }
    hasher.update(scripts).finalize().to_hex().to_string()
}

/// Takes an input's units.
fn take(capture: &mut Capture, input: &Input, content: Vec<u8>) -> Result<Part, CaptureError> {
    let path = input.path.display().to_string();
    let name = input.path.file_name().unwrap_or_default().to_string_lossy().into_owned();
    match (input.kind, input.giver) {
        // Libraries that an option asked for, such as OpenMP's, are not of the language.
        (InputKind::Shared | InputKind::Other, _) if is_of_the_language(&name) => Ok(Part::Whole),
        (InputKind::Shared, _) => {
            uncovered(capture, path, "a shared library", Gap::Library);
            Ok(Part::Whole)
        }
        (_, Giver::Compiler) => Ok(Part::Whole),
        (InputKind::Object, Giver::User) => {
            let is_ours = object::File::parse(&*content).is_ok_and(|file| file.section_by_name(find::GENERATED_SECTION).is_some());
            let piece = piece(capture, &path, name, content)?;
            if let Some(why) = piece.bare.filter(|_| !is_ours) {
                uncovered(capture, path, why, Gap::Code);
            }
            Ok(Part::Object(piece))
        }
        (InputKind::Archive, Giver::User) => {
            let damaged = |why| CaptureError::DamagedInput { origin: path.clone(), why };
            let mut pieces = Vec::new();
            for member in members::read(&capture.record.absolute(&input.path), &content).map_err(damaged)? {
                pieces.push(piece(capture, &format!("{path}({})", member.name), member.name, member.content)?);
            }
            if pieces.iter().all(|piece| piece.bare == Some(NO_BITCODE)) {
                // The C library's empty archives (libpthread.a) hold nothing to cover.
                if !pieces.is_empty() {
                    uncovered(capture, path, NO_BITCODE, Gap::Code);
                }
                return Ok(Part::Whole);
            }
            for piece in &pieces {
                if let Some(why) = piece.bare {
                    uncovered(capture, format!("{path}({})", piece.name), why, Gap::Code);
                }
            }
            Ok(Part::Archive(pieces))
        }
        (InputKind::Other, Giver::User) => {
            uncovered(capture, path, "a linker script", Gap::Code);
            Ok(Part::Whole)
        }
    }
}

/// Whether a file is a library of C or C++ itself, such as `libm.so`: compilers add the others of these without being asked, and what
/// their functions do is known by name.
pub(super) fn is_of_the_language(name: &str) -> bool {
    const STEMS: [&str; 15] = [
        "ld-linux-x86-64",
        "libanl",
        "libatomic",
        "libc",
        "libc++",
        "libdl",
        "libgcc_s",
        "libm",
        "libmvec",
        "libpthread",
        "libresolv",
        "librt",
        "libstdc++",
        "libunwind",
        "libutil",
    ];
    name.split_once(".so").is_some_and(|(stem, version)| STEMS.contains(&stem) && (version.is_empty() || version.starts_with('.')))
}

/// Assembly, or an object that another compiler made.
const NO_BITCODE: &str = "it has no bitcode";

fn uncovered(capture: &mut Capture, what: String, why: &str, gap: Gap) {
    let uncovered = Uncovered { what, why: why.to_owned(), gap };
    if !capture.uncovered.contains(&uncovered) {
        capture.uncovered.push(uncovered);
    }
}

fn piece(capture: &mut Capture, origin: &str, name: String, content: Vec<u8>) -> Result<Piece, CaptureError> {
    let first = capture.units.len();
    let damaged = |why| CaptureError::DamagedInput { origin: origin.to_owned(), why };
    let Ok(file) = object::File::parse(&*content) else {
        // Archives may hold anything; the linker passes over it.
        return Ok(Piece { name, content, units: first..first, bare: Some(NO_BITCODE) });
    };
    let bitcodes = bitcode::units_of(&file).map_err(damaged)?;
    let commands = bitcode::commands_of(&file);
    if bitcodes.len() != commands.len() {
        return Err(damaged(format!("it has {} units of bitcode, but {} commands", bitcodes.len(), commands.len())));
    }
    if let Some(why) = if bitcodes.is_empty() { Some(NO_BITCODE) } else { coverage::gap(&file, &bitcodes, &commands, origin)? } {
        return Ok(Piece { name, content, units: first..first, bare: Some(why) });
    }
    for (bitcode, command) in bitcodes.into_iter().zip(commands) {
        let module = command::source_name(&command).unwrap_or(&name).to_owned();
        capture.units.push(Unit { origin: origin.to_owned(), module, bitcode: bitcode.to_vec(), command });
    }
    Ok(Piece { name, units: first..capture.units.len(), content, bare: None })
}

/// Drops units of archive members that the link did not pull in, as the program's own bitcode shows.
fn keep_linked_by_bitcode(capture: &mut Capture, linked: &[&[u8]]) {
    let linked: BTreeSet<&[u8]> = linked.iter().copied().collect();
    let is_linked = |units: &[Unit]| units.iter().all(|unit| linked.contains(&*unit.bitcode));
    let objects_agree = capture.objects().all(|(_, units)| is_linked(units));
    // A program that was stripped of its bitcode cannot tell; then every member counts.
    if !linked.is_empty() && objects_agree {
        keep_linked(capture, |unit| linked.contains(&*unit.bitcode));
    }
}

/// Drops units of archive members that the link did not pull in.
fn keep_linked(capture: &mut Capture, is_linked: impl Fn(&Unit) -> bool) {
    let units = std::mem::take(&mut capture.units);
    let mut left = Vec::new();
    for part in &mut capture.parts {
        let (pieces, optional) = match part {
            Part::Whole | Part::As(_) => continue,
            Part::Object(piece) => (std::slice::from_mut(piece), false),
            Part::Archive(pieces) => (&mut pieces[..], true),
        };
        for piece in pieces {
            let first = left.len();
            if !optional || units[piece.units.clone()].iter().all(&is_linked) {
                left.extend_from_slice(&units[piece.units.clone()]);
            }
            piece.units = first..left.len();
        }
    }
    capture.units = left;
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_record_of_a_released_hardened_program_is_read_whole() {
        let golden = include_bytes!("../tests/golden/hardened-record-1.json");
        let program = tempfile::NamedTempFile::new().expect("a file");
        fs::copy("/bin/true", program.path()).expect("an ELF file");
        assert!(!is_hardened(program.path()));
        section::append(program.path(), &[(".atomfix.link", golden)]).expect("appended");
        assert!(is_hardened(program.path()));
        let read = record(program.path(), golden).expect("a record");
        assert_eq!(serde_json::to_vec(&read).expect("JSON"), golden);
    }
}
