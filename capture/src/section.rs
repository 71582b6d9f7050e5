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

use std::fs::OpenOptions;
use std::io;
use std::os::unix::fs::FileExt;
use std::path::Path;

use object::elf::{ELFCLASS64, ELFDATA2LSB, ELFMAG, FileHeader64, SHN_LORESERVE, SHT_NULL, SHT_PROGBITS, SHT_STRTAB, SectionHeader64};
use object::read::elf::{FileHeader, SectionHeader};
use object::{LittleEndian as LE, U32, U64, pod};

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

/// Appends sections to the file. On an error the file is as it was.
pub(super) fn append(path: &Path, sections: &[(&str, &[u8])]) -> io::Result<()> {
    append_for_strip(path, sections, &[])
}

/// The name under which `strip` takes a section for debug information. DWARF tools claim only `.debug_`, and pass it by.
pub(super) fn strippable(name: &str) -> String {
    format!(".debug{name}")
}

/// As `append`; old and new sections that `private` names get their `strippable` names.
pub(super) fn append_for_strip(path: &Path, sections: &[(&str, &[u8])], private: &[&str]) -> io::Result<()> {
    let content = std::fs::read(path)?;
    let (tail, header) = appended(&content, sections, private)
        .ok_or_else(|| io::Error::new(io::ErrorKind::InvalidData, "its section headers are invalid"))?;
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

/// Gives a section of an object another name of the same length, in the file. An object without such a section, or with
/// its name inside a longer one, stays as it is. Returns whether it was renamed.
pub(super) fn rename(path: &Path, from: &str, to: &str) -> io::Result<bool> {
    debug_assert_eq!(from.len(), to.len());
    let content = std::fs::read(path)?;
    match name_place(&content, from) {
        Some(at) => OpenOptions::new().write(true).open(path)?.write_all_at(to.as_bytes(), at as u64).map(|()| true),
        None => Ok(false),
    }
}

/// Where in the file the name of a section stands, if it is used for nothing else.
fn name_place(content: &[u8], name: &str) -> Option<usize> {
    let (table, names) = old_table(content)?;
    let names = table[names?];
    let start = usize::try_from(names.sh_offset(LE)).ok()?;
    let names = names.data(LE, content).ok()?;
    table.iter().find_map(|entry| {
        let at = usize::try_from(entry.sh_name(LE)).ok()?;
        let found = names.get(at..)?.strip_prefix(name.as_bytes())?.first() == Some(&0);
        (found && at > 0 && names[at - 1] == 0).then_some(start + at)
    })
}

/// What to write at the end, and the new file header.
fn appended(content: &[u8], sections: &[(&str, &[u8])], private: &[&str]) -> Option<(Vec<u8>, Header)> {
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
        if let Some(name) = private.iter().find(|name| name.as_bytes() == old) {
            entry.sh_name.set(LE, push_name(&mut names, &strippable(name))?);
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
    // Larger counts are written in another way, which no real program needs.
    let count = u16::try_from(table.len()).ok().filter(|&count| count < SHN_LORESERVE)?;
    let at = place(content.len(), &mut tail, pod::bytes_of_slice(&table));
    header.e_shoff.set(LE, at as u64);
    header.e_shentsize.set(LE, u16::try_from(size_of::<Entry>()).ok()?);
    header.e_shnum.set(LE, count);
    header.e_shstrndx.set(LE, u16::try_from(names_index).ok()?);
    Some((tail, header))
}

/// The section headers and the index of the one with the names; an empty header alone where there are none.
fn old_table(content: &[u8]) -> Option<(Vec<Entry>, Option<usize>)> {
    let header = header(content)?;
    if header.e_shoff(LE) == 0 {
        return Some((vec![entry(0, SHT_NULL, 0, 0)], None));
    }
    let table = header.section_headers(LE, content).ok()?;
    let names = header.e_shstrndx(LE);
    (1..header.e_shnum(LE)).contains(&names).then(|| (table.to_vec(), Some(names.into())))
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

fn entry(name: u32, kind: u32, at: usize, length: usize) -> Entry {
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
    use object::{Object, ObjectSection};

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
    fn a_section_is_renamed_and_nothing_else_changes() {
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("program");
        let content = std::fs::read(std::env::current_exe().expect("this test")).expect("this test's program");
        std::fs::write(&path, &content).expect("a file");
        rename(&path, ".comment", ".renamed").expect("renamed");
        let after = std::fs::read(&path).expect("a file");
        let (before, now) = (object::File::parse(&*content).expect("an ELF file"), object::File::parse(&*after).expect("an ELF file"));
        let data = |file: &object::File<'_>, name: &str| file.section_by_name(name).map(|section| section.data().expect("data").to_vec());
        assert_eq!(data(&now, ".renamed"), data(&before, ".comment"));
        assert_eq!(data(&now, ".comment"), None);
        assert_eq!(content.iter().zip(&after).filter(|(one, other)| one != other).count(), "renamed".len(), "the letters of one name");
        rename(&path, ".nothere", ".renamed").expect("nothing to do");
        assert_eq!(std::fs::read(&path).expect("a file"), after);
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
