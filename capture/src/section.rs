//! Sections of our own at the end of an ELF file that a linker has finished, and new names for old ones.
//!
//! | appended | content |
//! |---|---|
//! | sections | 8-byte aligned, not loaded |
//! | names | the old section names and ours |
//! | headers | the old section headers and ours |
//!
//! Nothing that is loaded moves, and the linker's command line stays the user's own. The file is valid until the very
//! last write, which points its header at the new table. 64-bit little-endian files only.
//!
//! A section is *private* if it tells of the source or the build. Its name gets the prefix `.debug`, so every `strip` removes it with the
//! debug information. DWARF tools claim only `.debug_`, and pass it by. Earlier releases wrote no prefix, so both forms are read.

pub(super) mod aside;

use std::fs::OpenOptions;
use std::io;
use std::os::unix::fs::FileExt;
use std::path::Path;

use object::elf::{
    ELFCLASS64, ELFDATA2LSB, ELFMAG, FileHeader64, SHN_LORESERVE, SHT_NULL, SHT_PROGBITS, SHT_STRTAB, SectionHeader64, SectionType,
    SymbolSection,
};
use object::read::elf::{FileHeader, SectionHeader};
use object::{LittleEndian as LE, Object, ObjectSection, U32, U64, pod};

use super::record::HARDENED_SECTION;

/// Where clang puts bitcode.
pub(super) const CLANG_SECTION: &str = ".llvmbc";
/// What it is renamed to, which other tools do not know.
pub(super) const BITCODE_SECTION: &str = ".atombc";
/// Where clang puts its arguments.
pub(super) const COMMAND_SECTION: &str = ".llvmcmd";
const PREFIX: &str = ".debug";

type Header = FileHeader64<LE>;
type Entry = SectionHeader64<LE>;

const HEADER: usize = size_of::<Header>();

/// Whether bytes begin as a 64-bit little-endian ELF file does.
pub(super) fn is_elf64(content: &[u8]) -> bool {
    header(content).is_some()
}

fn header(content: &[u8]) -> Option<Header> {
    let (header, _) = pod::from_bytes::<Header>(content).ok()?;
    let ident = header.e_ident;
    ((ident.magic, ident.class, ident.data) == (ELFMAG, ELFCLASS64, ELFDATA2LSB)).then_some(*header)
}

/// Whether a section is private, under either form of its name.
pub(super) fn is_private(name: &str) -> bool {
    let name = name.strip_prefix(PREFIX).unwrap_or(name);
    [CLANG_SECTION, BITCODE_SECTION, COMMAND_SECTION].contains(&name) || (name.starts_with(".atomfix.") && name != HARDENED_SECTION)
}

/// The content of each section of this name, those with the prefix first. A link of old and new objects has both.
pub(super) fn all<'d>(file: &impl Object<'d>, name: &str) -> Vec<&'d [u8]> {
    let names = [format!("{PREFIX}{name}"), name.to_owned()];
    let named = names.iter().flat_map(|name| file.sections().filter(move |section| section.name_bytes() == Ok(name.as_bytes())));
    named.filter_map(|section| section.data().ok()).collect()
}

/// Appends sections to the file, and gives old and new private ones their prefix. On an error the file is as it was.
pub(super) fn append(path: &Path, sections: &[(&str, &[u8])]) -> io::Result<()> {
    let content = std::fs::read(path)?;
    let (tail, header) = appended(&content, sections).ok_or_else(invalid)?;
    let file = OpenOptions::new().write(true).open(path)?;
    let end = content.len() as u64;
    let written = file.write_all_at(&tail, end).and_then(|()| file.write_all_at(pod::bytes_of(&header), 0));
    if written.is_err() {
        // The error itself is what the caller must know.
        let _ = file.write_all_at(&content[..HEADER], 0);
        let _ = file.set_len(end);
    }
    written
}

fn invalid() -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, "its section headers are invalid")
}

/// What to write at the end, and the new file header.
fn appended(content: &[u8], sections: &[(&str, &[u8])]) -> Option<(Vec<u8>, Header)> {
    let mut header = header(content)?;
    let (mut table, names_index) = old_table(content)?;
    let mut names = match names_index {
        Some(index) => table[index].data(LE, content).ok()?.to_vec(),
        None => vec![0],
    };
    let mut tail = Vec::new();
    for (name, bytes) in sections {
        let at = place(content.len(), &mut tail, bytes);
        let name = push_name(&mut names, name)?;
        table.push(entry(name, SHT_PROGBITS, at, bytes.len()));
    }
    for entry in &mut table {
        let at = usize::try_from(entry.sh_name(LE)).ok()?;
        let old = names.get(at..)?.split(|&byte| byte == 0).next()?;
        if let Some(name) = str::from_utf8(old).ok().filter(|name| is_private(name) && !name.starts_with(PREFIX)) {
            let new = format!("{PREFIX}{}", if name == CLANG_SECTION { BITCODE_SECTION } else { name });
            entry.sh_name.set(LE, push_name(&mut names, &new)?);
        }
    }
    let names_index = match names_index {
        Some(index) => index,
        None => {
            let name = push_name(&mut names, ".shstrtab")?;
            table.push(entry(name, SHT_STRTAB, 0, 0));
            table.len() - 1
        }
    };
    let at = place(content.len(), &mut tail, &names);
    table[names_index].sh_offset.set(LE, at as u64);
    table[names_index].sh_size.set(LE, names.len() as u64);
    // The file header has no room for larger numbers. They stand in the first section header.
    let small = |number: usize| u16::try_from(number).ok().filter(|&number| number < SHN_LORESERVE);
    let (count, large_count) = small(table.len()).map_or((0, table.len() as u64), |count| (count, 0));
    table[0].sh_size.set(LE, large_count);
    let at = place(content.len(), &mut tail, pod::bytes_of_slice(&table));
    header.e_shoff.set(LE, at as u64);
    header.e_shentsize.set(LE, u16::try_from(size_of::<Entry>()).ok()?);
    header.e_shnum.set(LE, count);
    header.e_shstrndx.set(LE, small(names_index).map_or(header.e_shstrndx(LE), SymbolSection));
    Some((tail, header))
}

/// The section headers and the index of the one with the names; an empty header alone where there are none.
fn old_table(content: &[u8]) -> Option<(Vec<Entry>, Option<usize>)> {
    let header = header(content)?;
    if header.e_shoff(LE) == 0 {
        return Some((vec![entry(0, SHT_NULL, 0, 0)], None));
    }
    let table = header.section_headers(LE, content).ok()?;
    let names = usize::try_from(header.shstrndx(LE, content).ok()?).ok()?;
    (1..table.len()).contains(&names).then(|| (table.to_vec(), Some(names)))
}

fn push_name(names: &mut Vec<u8>, name: &str) -> Option<u32> {
    let at = u32::try_from(names.len()).ok()?;
    names.extend_from_slice(name.as_bytes());
    names.push(0);
    Some(at)
}

/// Puts bytes at the next aligned place behind the file; gives their offset in it.
fn place(end: usize, tail: &mut Vec<u8>, bytes: &[u8]) -> usize {
    const ALIGNMENT: usize = 8;
    let at = (end + tail.len()).next_multiple_of(ALIGNMENT);
    tail.resize(at - end, 0);
    tail.extend_from_slice(bytes);
    at
}

fn entry(name: u32, kind: SectionType, at: usize, length: usize) -> Entry {
    Entry {
        sh_name: U32::new(LE, name),
        sh_type: U32::new(LE, kind),
        sh_flags: U64::default(),
        sh_addr: U64::default(),
        sh_offset: U64::new(LE, at as u64),
        sh_size: U64::new(LE, length as u64),
        sh_link: U32::default(),
        sh_info: U32::default(),
        sh_addralign: U64::new(LE, (kind != SHT_NULL).into()),
        sh_entsize: U64::default(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(content: &[u8]) {
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("program");
        std::fs::write(&path, content).expect("a file");
        append(&path, &[(".one", b"first"), (".two", b"")]).expect("appended");
        let after = std::fs::read(&path).expect("a file");
        let file = object::File::parse(&*after).expect("an ELF file");
        assert_eq!(file.section_by_name(".one").expect("a section").data().expect("data"), b"first");
        assert_eq!(file.section_by_name(".two").expect("a section").data().expect("data"), b"");
        assert_eq!(&after[HEADER..content.len()], &content[HEADER..], "nothing before the end has changed");
        for section in object::File::parse(content).expect("an ELF file").sections() {
            let name = section.name().expect("a name");
            assert_eq!(file.section_by_index(section.index()).expect("kept").name(), Ok(name));
        }
    }

    #[test]
    fn sections_are_appended_and_found_again() {
        check(&std::fs::read(std::env::current_exe().expect("this test")).expect("this test's program"));
    }

    #[test]
    fn a_file_without_section_headers_gets_some() {
        let mut content = std::fs::read(std::env::current_exe().expect("this test")).expect("this test's program");
        content[40..48].fill(0);
        content[58..64].fill(0);
        check(&content);
    }

    #[test]
    fn a_file_that_is_not_elf_is_left_as_it_is() {
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("program");
        for content in [&b"#!/bin/sh\n"[..], &[0; 200], b"\x7fELF\x02\x01", &[b"\x7fELF\x02\x01".as_slice(), &[0xff; 100]].concat()] {
            std::fs::write(&path, content).expect("a file");
            append(&path, &[(".one", b"first")]).expect_err("refused");
            assert_eq!(std::fs::read(&path).expect("a file"), content);
        }
    }
}
