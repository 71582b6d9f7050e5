//! Chooses the libc functions that a hardened executable interposes, so that calls from shared libraries reach the lock runtime.
//!
//! A function is interposed only if the runtime would otherwise miss a common wait, the set-up of a sandbox, or a call on a mutex that it
//! has reserved for one thread. Any other wait in a library is detected when a thread that wants the injected lock inspects its holder.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use model::external::{Attribute, names_with};

use super::redirect::STAND_IN;
use crate::{CaptureError, command};

/// The start of the symbol by which the runtime calls the original of an interposed function.
pub(super) const NEXT: &str = "__atomfix_next_";

/// Parts of the names by which a program reaches libstdc++'s streams of files.
const OF_STREAMS: [&str; 6] = ["_ZSt3cin", "_ZSt4cout", "_ZSt4cerr", "_ZSt4clog", "fstreamI", "basic_filebufI"];

/// What is known of the code that calls libc unredirected.
#[derive(Default)]
pub(super) struct Callers {
    /// What the program's objects import.
    pub(super) imports: BTreeSet<String>,
    /// The locking functions that they may call through pointers.
    pub(super) addresses: BTreeSet<String>,
    /// What its shared libraries import, but for those of the language.
    pub(super) of_libraries: BTreeSet<String>,
}

impl Callers {
    /// Whether the program has libraries whose imports are not known: those that it opens, and libc++, which locks out of line.
    fn has_unknown_libraries(&self) -> bool {
        self.imports.iter().chain(&self.of_libraries).any(|name| name == "dlopen" || name.starts_with("_ZNSt3__1"))
    }

    /// Whether it calls any library beyond those of the language.
    pub(super) fn has_libraries(&self) -> bool {
        !self.of_libraries.is_empty() || self.has_unknown_libraries()
    }

    /// The functions to interpose, among those that have a stand-in.
    pub(super) fn interposed(&self, stand_ins: &BTreeSet<String>) -> BTreeSet<String> {
        let waits_in_cxx = self.of_libraries.iter().any(|name| name.starts_with("_Z") && stand_ins.contains(name));
        let has_streams = self.imports.iter().any(|name| OF_STREAMS.iter().any(|part| name.contains(part)));
        let all = self.has_unknown_libraries();
        let is_called = |name: &str| self.of_libraries.contains(name) || self.addresses.contains(name);
        let control = names_with(Attribute::Interposed).filter(|name| all || waits_in_cxx || is_called(name));
        let streams = names_with(Attribute::UnderStreams).filter(|name| all || has_streams || is_called(name));
        control.chain(streams).filter(|name| stand_ins.contains(*name)).map(str::to_owned).collect()
    }
}

/// Compiles the object that defines these functions and says whether there are libraries. Also returns the stand-ins that it calls.
pub(super) fn compile(names: &BTreeSet<String>, callers: &Callers, folder: &Path) -> Result<(PathBuf, BTreeSet<String>), CaptureError> {
    let list: String = names.iter().map(|name| format!(" F({name})")).collect();
    let text = format!("#define ALL(F){list}\n#define LIBRARIES {}\n{}", u8::from(callers.has_libraries()), include_str!("interpose.c"));
    let object = folder.join("interposed.o");
    command::compile_c(&text, &["-c", "-w", "-fno-builtin"].map(AsRef::as_ref), &object)?;
    Ok((object, names.iter().map(|name| format!("{STAND_IN}{name}")).collect()))
}
