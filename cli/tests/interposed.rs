//! The table of library calls knows every function that a runtime interposes.

use object::read::archive::ArchiveFile;
use object::{Object, ObjectSymbol, SymbolKind};

/// The way into the gate. Only the start-up code calls it, which has no bitcode.
const ENTRY: &str = "__libc_start_main";

/// The functions that an archive exports, without its hooks.
fn interposed(archive: &[u8]) -> Vec<String> {
    let mut names = Vec::new();
    for member in ArchiveFile::parse(archive).expect("an archive").members() {
        let file = object::File::parse(member.and_then(|member| member.data(archive)).expect("a member")).expect("an object");
        let exported = file.symbols().filter(|symbol| symbol.is_global() && !symbol.is_undefined() && symbol.kind() != SymbolKind::Data);
        names.extend(exported.map(|symbol| symbol.name().expect("a name").to_owned()));
    }
    names.retain(|name| !name.starts_with("__atomfix_") && name != ENTRY);
    names
}

#[test]
fn every_interposed_function_has_a_row() {
    for (runtime, archive) in [("gate", archives::GATE), ("record", archives::RECORD), ("lock", archives::LOCK)] {
        let mut names = interposed(archive.content);
        assert!(names.iter().any(|name| name == "mtx_lock"), "{runtime}: {names:?}");
        names.retain(|name| !model::external::is_listed(name));
        assert!(names.is_empty(), "{runtime}: model/src/code/external/tables/calls.rs lacks {names:?}");
    }
}
