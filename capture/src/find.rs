//! Finding the programs and libraries that `atomfix cc` linked: behind libtool's files, and in a folder.

use std::fs::{self, File};
use std::io::Read;
use std::path::{Path, PathBuf};

use object::read::elf::{Dyn, ElfFile64};
use object::{Object, ObjectKind, ObjectSection, ReadCache, SectionFlags, elf};

use super::record::{HARDENED_SECTION, LASTING_SECTION, LINK_SECTION, LinkRecord, OutputKind};
use super::section::{BITCODE_SECTION, aside};

/// The loaded sections that a new run path or build ID changes.
pub(super) const REWRITTEN: [&str; 4] = [".dynamic", ".dynstr", ".dynsym", ".note.gnu.build-id"];

/// The file that a name stands for: what libtool's wrapper script runs, or the library behind a `.la` file or symbolic links.
#[must_use]
pub fn real_file(path: &Path) -> PathBuf {
    let path = behind_libtool(path).filter(|real| real.is_file()).unwrap_or_else(|| path.to_owned());
    if path.is_symlink() && is_library(&path) { path.canonicalize().unwrap_or(path) } else { path }
}

/// Whether a file is a shared library that `atomfix cc` has linked.
#[must_use]
pub fn is_library(path: &Path) -> bool {
    record_of(path).is_some_and(|record| record.output == OutputKind::Shared)
}

fn behind_libtool(path: &Path) -> Option<PathBuf> {
    let mut head = Vec::new();
    regular(path)?.take(4096).read_to_end(&mut head).ok()?;
    let (head, folder) = (String::from_utf8_lossy(&head), path.with_file_name(".libs"));
    if head.starts_with("#!") && head.contains("wrapper script for .libs/") {
        return Some(folder.join(path.file_name()?));
    }
    let name = head.lines().find_map(|line| line.strip_prefix("dlname='")?.strip_suffix('\''))?;
    (path.extension()? == "la").then(|| folder.join(name))
}

/// Opening a FIFO would wait.
fn regular(path: &Path) -> Option<File> {
    File::open(path.is_file().then_some(path)?).ok()
}

/// The link record of a file, if it has one. Reads little else, and checks nothing.
#[must_use]
pub fn record_of(path: &Path) -> Option<LinkRecord> {
    let content = ReadCache::new(regular(path)?);
    let file = ElfFile64::<object::Endianness, _>::parse(&content).ok()?;
    serde_json::from_slice(&aside::read(&file, LINK_SECTION)?).ok()
}

/// The mark of a hardened file, stripped or not: the hash of its certificate, or `-` if it has none.
#[must_use]
pub fn hardened_mark(path: &Path) -> Option<String> {
    let content = ReadCache::new(regular(path)?);
    let file = ElfFile64::<object::Endianness, _>::parse(&content).ok()?;
    let section = file.section_by_name(HARDENED_SECTION).or_else(|| file.section_by_name(LASTING_SECTION))?;
    Some(section.data().ok()?.escape_ascii().to_string())
}

/// The section that marks the code which confines the generated calls of `atomfix api`.
pub(super) const GENERATED_SECTION: &str = "atomfix_api";

/// Whether a program makes calls that `atomfix api` has generated.
#[must_use]
pub fn is_generated(path: &Path) -> bool {
    let Some(content) = regular(path).map(ReadCache::new) else { return false };
    ElfFile64::<object::Endianness, _>::parse(&content).is_ok_and(|file| file.section_by_name(GENERATED_SECTION).is_some())
}

/// Whether two ELF files come from one link. Installing may have stripped one, or changed what it tells the loader.
#[must_use]
pub fn is_same_link(one: &Path, other: &Path) -> bool {
    image(one).zip(image(other)).is_some_and(|(one, other)| one.code == other.code) && build_id(one) == build_id(other)
}

/// That of an ELF file. It tells links apart that differ only in their symbols or debug information.
#[must_use]
pub fn build_id(path: &Path) -> Option<Vec<u8>> {
    let content = ReadCache::new(regular(path)?);
    Some(ElfFile64::<object::Endianness, _>::parse(&content).ok()?.build_id().ok()??.to_vec())
}

/// What is the same in all files of one link, even if a packaging tool has rewritten their build IDs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Image {
    /// The code and data, without the tables of the loader.
    code: blake3::Hash,
    tables: blake3::Hash,
    names: Option<Vec<String>>,
}

/// That of a program or shared library.
#[must_use]
pub fn image(path: &Path) -> Option<Image> {
    let content = ReadCache::new(regular(path)?);
    let file = ElfFile64::<object::Endianness, _>::parse(&content).ok().filter(|file| file.kind() != ObjectKind::Relocatable)?;
    let is_loaded = |flags| matches!(flags, SectionFlags::Elf { sh_flags, .. } if sh_flags.contains(elf::SHF_ALLOC));
    let mut sections = Vec::from_iter(file.sections().filter(|section| is_loaded(section.flags())));
    // patchelf moves sections.
    sections.sort_by_cached_key(|section| section.name_bytes().ok());
    let (mut code, mut tables) = (blake3::Hasher::new(), blake3::Hasher::new());
    for section in sections.iter().filter(|section| !section.name().is_ok_and(|name| REWRITTEN.contains(&name))) {
        let is_code = section.elf_section_header().sh_type.get(file.endian()) == elf::SHT_PROGBITS && section.name() != Ok(".interp");
        if is_code { &mut code } else { &mut tables }.update(section.data().ok()?);
    }
    Some(Image { code: code.finalize(), tables: tables.finalize(), names: dynamic_strings(path, &[elf::DT_NEEDED, elf::DT_SONAME]) })
}

/// The one of a build's `files` that an installed file with another image was edited from. A stripped one has no link record to say that
/// it is the build's, so then its name counts too.
#[must_use]
pub fn edited_from<'f>(files: &'f [(PathBuf, Option<Image>)], installed: &Path, image: &Image) -> Option<&'f Path> {
    let (id, is_stripped) = (build_id(installed), record_of(installed).is_none());
    let evidence = |(file, own): &'f (PathBuf, Option<Image>)| {
        let has_code = own.as_ref().is_some_and(|own| own.code == image.code);
        let has_name = file.file_name() == installed.file_name();
        let has_id = id.is_some() && build_id(file) == id;
        (has_id || (is_stripped && (has_code || has_name))).then_some(([has_id, has_code, has_name], &**file))
    };
    files.iter().filter_map(evidence).max().map(|(_, file)| file)
}

/// The files with a link record in a folder and `depth` levels below, sorted.
#[must_use]
pub fn linked_below(folder: &Path, depth: usize) -> Vec<(PathBuf, LinkRecord)> {
    files_below(folder, depth).into_iter().filter_map(|path| record_of(&path).map(|record| (path, record))).collect()
}

/// The programs and shared libraries below a folder that have objects of `atomfix cc`, but that another compiler has linked.
#[must_use]
pub fn linked_by_others(folder: &Path) -> Vec<PathBuf> {
    let has_bitcode = |path: &Path| {
        let content = ReadCache::new(regular(path)?);
        let file = ElfFile64::<object::Endianness, _>::parse(&content).ok().filter(|file| file.kind() != ObjectKind::Relocatable)?;
        file.sections().find(|own| own.name().is_ok_and(|name| name.ends_with(BITCODE_SECTION))).map(drop)
    };
    files_below(folder, usize::MAX).into_iter().filter(|path| has_bitcode(path).is_some() && record_of(path).is_none()).collect()
}

/// Links, our own folders and compiler probes are left out.
fn files_below(folder: &Path, depth: usize) -> Vec<PathBuf> {
    let mut entries: Vec<fs::DirEntry> = fs::read_dir(folder).into_iter().flatten().flatten().collect();
    entries.sort_by_key(fs::DirEntry::file_name);
    let mut found = Vec::new();
    for entry in entries {
        let (path, name) = (entry.path(), entry.file_name().to_string_lossy().into_owned());
        let is_skipped = name.ends_with(".atomfix") || ["CMakeFiles", "meson-private", ".git"].contains(&name.as_str());
        match entry.file_type() {
            Ok(kind) if kind.is_dir() && depth > 0 && !is_skipped => found.extend(files_below(&path, depth - 1)),
            Ok(kind) if kind.is_file() => found.push(path),
            _ => {}
        }
    }
    found
}

/// The folders in which a file tells the loader to look for its libraries. Installing may have changed them since the link.
#[must_use]
pub fn run_path(path: &Path) -> Vec<PathBuf> {
    let read = || {
        let text = dynamic_strings(path, &[elf::DT_RUNPATH, elf::DT_RPATH])?.into_iter().next()?;
        let (folders, origin) = (text.split(':').filter(|folder| !folder.is_empty()), path.parent()?.to_str()?);
        Some(folders.map(|folder| folder.replace("${ORIGIN}", origin).replace("$ORIGIN", origin).into()).collect())
    };
    read().unwrap_or_default()
}

/// The values of the entries of the dynamic section that have one of these tags.
pub(super) fn dynamic_strings(path: &Path, tags: &[elf::DynamicTag]) -> Option<Vec<String>> {
    let cache = ReadCache::new(File::open(path).ok()?);
    let file = ElfFile64::<object::Endianness, _>::parse(&cache).ok()?;
    let (sections, endian) = (file.elf_section_table(), file.endian());
    let (entries, strings) = sections.dynamic(endian, &cache).ok()??;
    let strings = sections.strings(endian, &cache, strings).ok()?;
    let tagged = entries.iter().filter(|entry| tags.contains(&entry.d_tag(endian)));
    tagged.map(|entry| Some(str::from_utf8(strings.get(entry.val32(endian)?).ok()?).ok()?.to_owned())).collect()
}
