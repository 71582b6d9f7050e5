//! Notices what was done to a file after its link. A hardened file comes from that link again, so it would undo the edit.
//!
//! `atomfix cc` stores a hash of each part of what the linker wrote, as JSON. A file of an earlier release has none, and stands for itself.
//! Stripping is no edit, and neither is a new build ID, or a run path that the hardened file has too.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use object::elf::{self, FileHeader64, SectionHeader64};
use object::read::elf::{Dyn, ElfFile64, FileHeader, ProgramHeader, SectionHeader};
use object::{LittleEndian as LE, Object, ObjectSection, ObjectSymbol, SymbolKind};
use serde::{Deserialize, Serialize};

use crate::CaptureError;
use crate::find::{REWRITTEN, dynamic_strings};
use crate::section::{self, aside};

pub(crate) const SECTION: &str = ".atomfix.linked";
pub(crate) const TRAILER: &str = "data behind its last section";
const RUN_PATH: &str = "run path";

/// The hashes of the parts of a linked file, by the names of sections or by words for the user.
#[derive(Default, Serialize, Deserialize)]
struct Parts {
    lasting: BTreeMap<String, String>,
    /// Those that `strip` may remove.
    strippable: BTreeMap<String, String>,
}

/// The content of the section for the output of a link.
pub(crate) fn noted(output: &Path) -> Vec<u8> {
    parts(output).map(|parts| serde_json::to_vec(&parts).expect("parts have a JSON form")).unwrap_or_default()
}

/// The parts that were stripped from `file`, which is the output `linked` of a link or a copy of it. Fails if it has an edit that
/// `hardened` lacks.
pub(crate) fn stripped_since(linked: &Path, file: &Path, hardened: &Path) -> Result<Vec<String>, CaptureError> {
    let stored = || serde_json::from_slice(&aside::read(&object::File::parse(&*fs::read(linked).ok()?).ok()?, SECTION)?).ok();
    let Some(then) = stored().or_else(|| parts(linked)) else { return Ok(Vec::new()) };
    let now = parts(file).unwrap_or_default();
    let is_carried = |name: &str| name == RUN_PATH && run_path(file) == run_path(hardened);
    let lasting = then.lasting.keys().chain(now.lasting.keys()).filter(|name| then.lasting.get(*name) != now.lasting.get(*name));
    let strippable = now.strippable.keys().filter(|name| then.strippable.get(*name) != now.strippable.get(*name));
    let edited: BTreeSet<String> = lasting.chain(strippable).filter(|name| !is_carried(name)).cloned().collect();
    if edited.is_empty() {
        Ok(then.strippable.into_keys().filter(|name| !now.strippable.contains_key(name)).collect())
    } else {
        Err(CaptureError::Edited { path: file.to_owned(), parts: edited.into_iter().collect() })
    }
}

/// What was appended to an ELF file, such as a signature or an archive.
pub(crate) fn trailer<'d>(file: &ElfFile64<'d, LE>) -> Option<&'d [u8]> {
    let headers = (file.elf_header().e_shoff(LE), (file.elf_section_table().len() * size_of::<SectionHeader64<LE>>()) as u64);
    let segments = file.elf_program_headers().iter().map(|segment| segment.file_range(LE));
    let ranges = file.sections().filter_map(|section| section.file_range()).chain(segments).chain([headers]);
    let end = ranges.map(|(start, length)| start.saturating_add(length)).max()?;
    file.data().get(usize::try_from(end).ok()?..).filter(|rest| rest.iter().any(|&byte| byte != 0))
}

fn run_path(path: &Path) -> String {
    dynamic_strings(path, &[elf::DT_RUNPATH, elf::DT_RPATH]).unwrap_or_default().concat()
}

fn parts(path: &Path) -> Option<Parts> {
    let content = fs::read(path).ok()?;
    let (file, mut parts) = (ElfFile64::<LE>::parse(&*content).ok()?, Parts::default());
    let add = |to: &mut BTreeMap<String, String>, name: &str, bytes: &[u8]| {
        to.entry(name.to_owned()).or_default().push_str(&blake3::hash(bytes).to_hex()[..16]);
    };
    for section in file.sections().filter(|section| section.size() > 0) {
        let (name, header) = (section.name().ok()?, section.elf_section_header());
        match (header.sh_flags(LE).contains(elf::SHF_ALLOC), header.sh_type(LE)) {
            _ if REWRITTEN.contains(&name) || section::is_private(name) => {}
            (true, _) => add(&mut parts.lasting, name, section.data().ok()?),
            (false, elf::SHT_PROGBITS) => add(&mut parts.strippable, name, section.data().ok()?),
            (false, elf::SHT_SYMTAB | elf::SHT_STRTAB) => {}
            // `strip` renumbers relocations and merges notes.
            (false, _) => add(&mut parts.strippable, name, &[]),
        }
    }
    if file.symbol_table().is_some() {
        let defined =
            file.symbols().filter(|symbol| symbol.is_definition() && matches!(symbol.kind(), SymbolKind::Text | SymbolKind::Data));
        let mut names: Vec<&[u8]> = defined.filter_map(|symbol| symbol.name_bytes().ok()).collect();
        names.sort_unstable();
        add(&mut parts.strippable, "symbol table", &names.join(&0));
    }
    let strings = |tags: &[elf::DynamicTag]| dynamic_strings(path, tags).unwrap_or_default().join("\0").into_bytes();
    let exports = file.dynamic_symbols().map(|symbol| [symbol.name_bytes().unwrap_or_default(), &[symbol.elf_symbol().st_info.0]].concat());
    for (name, bytes) in [
        ("soname", strings(&[elf::DT_SONAME])),
        ("needed libraries", strings(&[elf::DT_NEEDED, elf::DT_AUXILIARY, elf::DT_FILTER])),
        (RUN_PATH, run_path(path).into_bytes()),
        ("dynamic symbols", exports.collect::<Vec<_>>().join(&0)),
        ("flags for the loader", flags(&file).into_iter().flat_map(u64::to_le_bytes).collect()),
        (TRAILER, trailer(&file).unwrap_or_default().to_vec()),
    ] {
        add(&mut parts.lasting, name, &bytes);
    }
    Some(parts)
}

/// The ABI, the permissions and size of the stack, and the flags of the dynamic section.
fn flags(file: &ElfFile64<'_, LE>) -> Vec<u64> {
    let header: &FileHeader64<LE> = file.elf_header();
    let stack = file.elf_program_headers().iter().filter(|segment| segment.p_type(LE) == elf::PT_GNU_STACK);
    let dynamic = file.elf_section_table().dynamic(LE, file.data()).ok().flatten().map_or(&[][..], |(entries, _)| entries);
    let dynamic = dynamic.iter().filter(|entry| matches!(entry.d_tag(LE), elf::DT_FLAGS | elf::DT_FLAGS_1));
    let stack = stack.flat_map(|segment| [segment.p_flags(LE).0.into(), segment.p_memsz(LE)]);
    stack.chain(dynamic.map(|entry| entry.d_val(LE))).chain([header.e_ident.os_abi.0.into()]).collect()
}
