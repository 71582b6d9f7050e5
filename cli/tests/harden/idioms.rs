//! Missing locks and split sections in the ways in which real libraries lock. The libraries are in `idioms/`, and their test has no threads.

use super::discipline::suspects;
use crate::check::sandbox::Sandbox;

struct Library {
    compiler: &'static str,
    file: &'static str,
    source: &'static str,
    /// Each idiom with its function that is at fault.
    faults: &'static [(&'static str, &'static str)],
}

const C: Library = Library {
    compiler: "cc",
    file: "library.c",
    source: include_str!("idioms/library.c"),
    faults: &[
        ("global", "global_get"),
        ("reader", "reader_length"),
        ("writer", "writer_draw"),
        ("counted", "counted_release"),
        ("optional", "optional_down"),
        ("trying", "trying_add"),
        ("family", "family_open"),
        ("nested", "nested_store"),
        ("stray", "stray_serial"),
        ("opaque", "opaque_down"),
        ("foreign", "foreign_pop"),
        ("untested", "untested_drop"),
        ("shared", "shared_width"),
        ("dispatched", "disconnect"),
        ("peeked", "peeked_take"),
        ("apart", "apart_give"),
    ],
};

const CXX: Library = Library {
    compiler: "c++",
    file: "library.cpp",
    source: include_str!("idioms/library.cpp"),
    faults: &[
        ("singleton", "singleton_remove"),
        ("listed", "Listed::~Listed"),
        ("hidden", "Facade::add"),
        ("movable", "Ledger::add"),
        ("smart", "Histogram::down"),
        ("abstract", "Logger::undo"),
        ("lookup", "Names::has"),
    ],
};

/// Hardens with default flags. Returns what `infer -v` says, which lists every lock.
fn hardened(&Library { compiler, file, source, .. }: &Library, flags: &str) -> (Sandbox, String) {
    let sandbox = Sandbox::new();
    sandbox.write("idiom.h", include_str!("idioms/idiom.h"));
    sandbox.write("portable.c", include_str!("idioms/portable.c"));
    sandbox.write(file, source);
    let script = format!(
        "export LD_LIBRARY_PATH=. && mkdir hard && cc -shared -fPIC portable.c -o libportable.so &&
        atomfix {compiler} -g -O2 {flags} -shared -fPIC {file} \"$PWD/libportable.so\" -o libpart.so &&
        {compiler} -DHOST -pthread {file} -L. -lpart -o host &&
        atomfix profile libpart.so -- ./host && atomfix harden libpart.so -o hard/libpart.so"
    );
    sandbox.shell(&script).has(0, &[]);
    let said = sandbox.shell("atomfix infer -v libpart.so").has(0, &[]);
    (sandbox, said.out)
}

fn each_fault_is_protected(library: &Library) {
    assert_eq!(library.source.matches("\nIDIOM(").count(), library.faults.len());
    let (sandbox, summary) = hardened(library, "-DBUGGY");
    assert_eq!(suspects(&summary), library.faults.len(), "{summary}");
    for (idiom, function) in library.faults {
        assert!(summary.contains(&format!("({function})")), "{function}: {summary}");
        sandbox.shell(&format!("ATOMFIX_OPTIONS=max_overhead=none LD_LIBRARY_PATH=hard ./host {idiom}")).has(0, &[]);
    }
}

#[test]
fn each_fault_of_a_c_library_is_protected() {
    each_fault_is_protected(&C);
}

#[test]
fn each_fault_of_a_cxx_library_is_protected() {
    each_fault_is_protected(&CXX);
}

#[test]
fn the_libraries_get_no_lock_without_their_faults() {
    for library in [C, CXX] {
        let (_, summary) = hardened(&library, "");
        assert_eq!(suspects(&summary), 0, "{summary}");
    }
}
