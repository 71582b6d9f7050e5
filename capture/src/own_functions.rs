//! Functions of the program that have the name of one that the runtime interposes.
//!
//! The runtime's are weak, but that is not enough: a weak definition keeps the linker from loading an archive member, and wins over a
//! later weak one. So the runtime's definition is turned into a weak reference.

use std::collections::BTreeSet;
use std::mem::offset_of;

use object::elf::Sym64;
use object::{Endianness, Object, ObjectSection, ObjectSymbol};

/// A 64-bit ELF object without its weak definitions of the names in `own`.
pub(super) fn yield_to(content: &[u8], own: &BTreeSet<String>) -> object::Result<Vec<u8>> {
    let file = object::File::parse(content)?;
    let mut changed = content.to_vec();
    let table = file.section_by_name(".symtab").and_then(|table| usize::try_from(table.file_range()?.0).ok());
    let Some(table) = table.filter(|_| file.is_64()) else { return Ok(changed) };
    for symbol in file.symbols().filter(|symbol| symbol.is_weak() && symbol.name().is_ok_and(|name| own.contains(name))) {
        let entry = table + symbol.index().0 * size_of::<Sym64<Endianness>>();
        // Visibility, section, value and size end the entry, and section 0 means undefined.
        changed[entry + offset_of!(Sym64<Endianness>, st_other)..entry + size_of::<Sym64<Endianness>>()].fill(0);
    }
    Ok(changed)
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::process::Command;

    use super::yield_to;

    #[test]
    fn a_function_in_the_programs_archive_wins_over_the_runtimes() {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let path = |name: &str| folder.path().join(name);
        let shell =
            |script: &str| Command::new("timeout").args(["60", "sh", "-ec", script]).current_dir(&folder).status().expect("sh").code();
        for (name, text) in [
            ("runtime.c", "__attribute__((weak)) int send(void) { return 10; } __attribute__((weak)) int recv(void) { return 3; }"),
            ("own.c", "int send(void) { return 20; }"),
            ("main.c", "int send(void), recv(void); int main(void) { return send() + recv(); }"),
        ] {
            fs::write(path(name), text).expect("written");
        }
        assert_eq!(shell("clang-22 -c runtime.c own.c main.c; ar rcs own.a own.o"), Some(0));
        let run = "clang-22 runtime.o main.o own.a -o app; ./app";
        assert_eq!(shell(run), Some(13));
        let changed = yield_to(&fs::read(path("runtime.o")).expect("read"), &["send".to_owned()].into()).expect("an object");
        fs::write(path("runtime.o"), changed).expect("written");
        assert_eq!(shell(run), Some(23));
    }
}
