//! What the inputs of a link import and define.
//!
//! A name that the program or one of its libraries defines is not libc's, and may mean anything: it is neither redirected nor interposed.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use object::{Object as _, ObjectSymbol};

use super::elf::Object;
use super::interpose::Callers;
use crate::CaptureError;
use crate::files::{members_of, read};
use crate::members::Member;
use crate::open::is_of_the_language;

/// How the files of sanitizer runtimes begin.
pub(crate) const SANITIZER: &str = "libclang_rt.";

/// What the inputs of a link hold.
#[derive(Default)]
pub(super) struct Survey<'i> {
    pub(super) statics: BTreeMap<&'i PathBuf, Static>,
    pub(super) callers: Callers,
    /// What a sanitizer interposes. Stand-ins call its functions.
    pub(super) sanitized: BTreeSet<String>,
    /// The names that are left to an input.
    pub(super) claims: BTreeMap<String, Claim>,
}

/// An object or a static archive of the program.
pub(super) struct Static {
    pub(super) is_archive: bool,
    pub(super) members: Vec<Member>,
}

/// An object or a shared library that defines or wraps a function of libc.
pub(super) struct Claim {
    /// Its file name.
    pub(super) input: String,
    pub(super) is_shared: bool,
    pub(super) wraps: bool,
    pub(super) imports: BTreeSet<String>,
}

impl<'i> Survey<'i> {
    /// Reads the inputs, and removes from `names` what they claim.
    pub(super) fn of(inputs: &'i [PathBuf], names: &mut BTreeSet<String>) -> Result<Self, CaptureError> {
        let mut survey = Self::default();
        for input in inputs.iter().collect::<BTreeSet<_>>() {
            let name = input.file_name().unwrap_or_default().to_string_lossy();
            if is_of_the_language(&name) {
                continue;
            }
            let content = read(input)?;
            let is_archive = content.starts_with(b"!<");
            if let Some(library) = object::File::parse(&*content).ok().filter(|file| file.kind() == object::ObjectKind::Dynamic) {
                let symbols = |are_imports| {
                    library
                        .dynamic_symbols()
                        .filter(move |symbol| symbol.is_undefined() == are_imports)
                        .filter_map(|symbol| symbol.name().ok())
                };
                let imports: BTreeSet<String> = symbols(true).map(str::to_owned).collect();
                for (function, wraps) in symbols(false).filter_map(|symbol| claimed(names, symbol)) {
                    survey.claims.insert(function, Claim { input: name.to_string(), is_shared: true, wraps, imports: imports.clone() });
                }
                survey.callers.of_libraries.extend(imports);
                continue;
            }
            let members = if is_archive { members_of(input, &content)? } else { vec![Member { name: name.to_string(), content }] };
            let objects = members.iter().filter_map(|member| Object::parse(&member.content));
            if name.starts_with(SANITIZER) {
                objects.for_each(|object| survey.sanitized.extend(object.exports().map(|(_, name)| name.to_owned())));
                continue;
            }
            for object in objects {
                let imports: BTreeSet<String> = object.imports().map(|(_, name)| name.to_owned()).collect();
                for (function, wraps) in object.exports().filter_map(|(_, symbol)| claimed(names, symbol)) {
                    survey.claims.insert(function, Claim { input: name.to_string(), is_shared: false, wraps, imports: imports.clone() });
                }
                survey.callers.imports.extend(imports);
            }
            survey.statics.insert(input, Static { is_archive, members });
        }
        Ok(survey)
    }

    /// The functions that an executable interposes, among those that have a stand-in.
    pub(super) fn interposed(&self, stand_ins: &BTreeSet<String>) -> BTreeSet<String> {
        &self.callers.interposed(stand_ins) - &self.sanitized
    }
}

/// Takes from `names` the function that a symbol defines or wraps, and says whether it wraps. Those of the C++ library mean the same,
/// whichever file has them.
fn claimed(names: &mut BTreeSet<String>, symbol: &str) -> Option<(String, bool)> {
    let wrapped = symbol.strip_prefix("__wrap_");
    let is_cxx = symbol.starts_with("_Z") || symbol.starts_with("__cxa_");
    if is_cxx { None } else { Some((names.take(wrapped.unwrap_or(symbol))?, wrapped.is_some())) }
}
