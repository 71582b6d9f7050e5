//! What the loader sees of a hardened file is what it sees of the original, apart from the list in `docs/internals/locks.md`.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use object::read::elf::{Dyn, ElfFile64, ProgramHeader};
use object::{Endianness, Object, ObjectSection, ObjectSymbol, SectionKind, elf};

use crate::harden::harm::{folder, plugin, script};

const KIB: u64 = 1024;

#[derive(Default)]
struct Facts {
    code: u64,
    data: u64,
    exports: BTreeSet<String>,
    imports: BTreeSet<String>,
    /// The type and protection of each program header, but for that of thread-local data.
    headers: Vec<(elf::ProgramType, elf::ProgramFlags)>,
    /// Dynamic entries that hold flags or ask for something.
    flags: Vec<(elf::DynamicTag, u64)>,
    properties: Vec<u8>,
}

fn facts(path: &Path) -> Facts {
    let content = fs::read(path).expect("a file");
    let file = ElfFile64::<Endianness>::parse(&*content).expect("an ELF file");
    let (endian, mut facts) = (file.endian(), Facts::default());
    for section in file.sections().filter(|section| section.address() != 0) {
        *(if section.kind() == SectionKind::Text { &mut facts.code } else { &mut facts.data }) += section.size();
    }
    for symbol in file.dynamic_symbols() {
        let names = if symbol.is_undefined() { &mut facts.imports } else { &mut facts.exports };
        names.insert(symbol.name().expect("a name").to_owned());
    }
    for header in file.elf_program_headers().iter().filter(|header| header.p_type(endian) != elf::PT_TLS) {
        facts.headers.push((header.p_type(endian), header.p_flags(endian)));
        for entry in header.dynamic(endian, &*content).expect("a valid header").unwrap_or_default() {
            match entry.d_tag(endian) {
                elf::DT_FLAGS | elf::DT_FLAGS_1 => facts.flags.push((entry.d_tag(endian), entry.d_val(endian))),
                elf::DT_NEEDED | elf::DT_TEXTREL | elf::DT_BIND_NOW => facts.flags.push((entry.d_tag(endian), 0)),
                _ => {}
            }
        }
    }
    facts.properties = file.section_by_name(".note.gnu.property").map(|notes| notes.data().expect("notes").to_vec()).unwrap_or_default();
    facts
}

/// The names in the row of the manual's table that begins so.
fn documented(row: &str) -> BTreeSet<String> {
    let manual = fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs/internals/locks.md")).expect("the manual");
    let row = manual.lines().find(|line| line.starts_with(&format!("| {row}"))).expect("a row");
    row.split('`').skip(1).step_by(2).map(str::to_owned).collect()
}

/// Returns the symbols that the hardened file exports beyond its original's.
#[track_caller]
fn compare(original: &Path, hardened: &Path) -> BTreeSet<String> {
    let (before, after) = (facts(original), facts(hardened));
    assert!((4 * KIB..68 * KIB).contains(&(after.code - before.code)), "{} bytes of code", after.code - before.code);
    assert!(after.data - before.data < 256 * KIB, "{} bytes of data", after.data - before.data);
    assert_eq!((after.headers, after.flags, after.properties), (before.headers, before.flags, before.properties));
    let imports: BTreeSet<String> = &(&after.imports - &before.imports) - &documented("imports");
    assert!(imports.is_empty(), "{imports:?}");
    assert!(after.exports.is_superset(&before.exports));
    &after.exports - &before.exports
}

#[test]
fn a_library_exports_nothing_more() {
    assert_eq!(compare(&plugin().join("libplugin.so"), &plugin().join("hard/libplugin.so")), BTreeSet::new());
}

#[test]
fn a_program_of_cpp_exports_nothing_more() {
    let folder = folder();
    let text = r#""$ATOMFIX" c++ -g -O2 -pthread monitor.cpp -o app -rdynamic -fuse-ld=lld -Wl,-z,now
"$ATOMFIX" profile ./app --no-experiments --runs 10 --seed 1; locks ./app app.hard; ./app.hard"#;
    script(folder.path(), text);
    assert_eq!(compare(&folder.path().join("app"), &folder.path().join("app.hard")), BTreeSet::new());
}

#[test]
fn variables_keep_their_offsets_within_cache_lines() {
    let source = "#include <pthread.h>
long first[3] = {1}, second[3];
static void *work(void *p) { long seen = first[0]; second[0] = seen; first[0] = second[0] + 1; return p; }
int main(void) { pthread_t t; pthread_create(&t, 0, work, 0); work(0); return pthread_join(t, 0); }
";
    for flags in ["", "-fuse-ld=lld -fdata-sections -Wl,--gc-sections"] {
        let folder = folder();
        fs::write(folder.path().join("lines.c"), source).expect("a writable folder");
        let text = format!(
            r#""$ATOMFIX" cc -g -O2 -pthread lines.c -o app {flags}
"$ATOMFIX" profile ./app --no-experiments --seed 1; locks ./app app.hard; ./app.hard"#
        );
        script(folder.path(), &text);
        let offsets = |name: &str| {
            let content = fs::read(folder.path().join(name)).expect("a file");
            let file = ElfFile64::<Endianness>::parse(&*content).expect("an ELF file");
            ["first", "second"].map(|name| file.symbol_by_name(name).expect("a variable").address() % 64)
        };
        compare(&folder.path().join("app"), &folder.path().join("app.hard"));
        assert_eq!(offsets("app.hard"), offsets("app"), "{flags}");
    }
}

#[test]
fn a_program_that_opens_libraries_exports_the_documented_functions() {
    let folder = folder();
    script(folder.path(), "program mlockall opens.c");
    assert_eq!(compare(&folder.path().join("app"), &folder.path().join("app.hard")), documented("exports"));
}
