//! Finds mutex calls that bypass the lock runtime. Such a call can lock a mutex that the runtime has reserved for another thread, which
//! defeats a repair that relies on the reservation.
//!
//! Not seen: a function that is looked up with `dlsym`, and libraries that only other libraries need.

use std::collections::BTreeSet;
use std::fmt;
use std::path::{Path, PathBuf};

use model::external::{Attribute, SyncOp, has, lookup, names_with};
use object::{Object as _, ObjectSymbol};

use super::elf::Object;
use super::redirect::{Extent, STAND_IN, redirect};
use super::survey::{Claim, Survey};
use crate::bitcode::MAGIC;
use crate::files::read;
use crate::{CaptureError, OutputKind};

/// A function of mutexes or conditions, some calls of which the lock runtime does not see.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Bypass {
    /// Its name.
    pub function: &'static str,
    /// How they get past.
    pub route: Route,
}

/// How calls get past the lock runtime.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Route {
    /// This input has a wrapper of the function, for the linker's `--wrap`.
    Wrapped(String),
    /// This input has a function of that name.
    Defined(String),
    /// The file takes the function's address, and does not interpose it.
    Pointer,
    /// A shared library calls the function, and the file does not interpose it.
    Library,
    /// This input is bitcode that the linker compiles, so its calls are not known.
    Bitcode(String),
    /// This input asks for one version of the function, with `.symver`. A stand-in would call another.
    Versioned(String),
}

impl Bypass {
    /// Whether they are the file's own calls. The others may well be on mutexes that its plan does not concern.
    #[must_use]
    pub fn is_own(&self) -> bool {
        !matches!(self.route, Route::Library | Route::Bitcode(_))
    }

    /// Whether the function waits for a condition.
    #[must_use]
    pub fn is_wait(&self) -> bool {
        operation(self.function) == Some(SyncOp::Wait)
    }
}

impl fmt::Display for Bypass {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let function = self.function;
        match &self.route {
            Route::Wrapped(input) => write!(f, "{input} wraps {function}"),
            Route::Defined(input) => write!(f, "{input} has its own {function}"),
            Route::Pointer => write!(f, "{function} is called through a pointer"),
            Route::Library => write!(f, "a shared library calls {function}"),
            Route::Bitcode(input) => write!(f, "{input} is compiled by the linker, and may call {function}"),
            Route::Versioned(input) => write!(f, "{input} calls a fixed version of {function}"),
        }
    }
}

/// The bypasses in a link of these inputs. If it has been made, the `linked` file itself says what it interposes.
pub(crate) fn bypasses(inputs: &[PathBuf], output: OutputKind, linked: Option<&Path>) -> Result<Vec<Bypass>, CaptureError> {
    let calls = || names_with(Attribute::SeesReservations);
    let mut names = calls().map(str::to_owned).collect();
    let mut survey = Survey::of(inputs, &mut names)?;
    let mut found = Vec::new();
    for member in survey.statics.values().flat_map(|file| &file.members) {
        if let Some(mut object) = Object::parse(&member.content) {
            let versioned = |import: &str| calls().find(|&function| import.split_once('@').unzip().0 == Some(function));
            let functions = object.imports().filter_map(|(_, import)| versioned(import));
            found.extend(functions.map(|function| Bypass { function, route: Route::Versioned(member.name.clone()) }));
            survey.callers.addresses.extend(redirect(&mut object, &names, STAND_IN, Extent::Calls).addresses);
        } else if member.content.starts_with(MAGIC) {
            found.push(Bypass { function: "pthread_mutex_lock", route: Route::Bitcode(member.name.clone()) });
        }
    }
    let is_executable = output == OutputKind::Executable;
    let planned = if is_executable { survey.interposed(&names) } else { BTreeSet::new() };
    let interposed = linked.map_or_else(|| Ok(planned.clone()), |file| Ok::<_, CaptureError>(&exports(file)? - &survey.sanitized))?;
    for function in calls() {
        let forwards =
            |claim: &Claim| (is_executable || !claim.is_shared) && claim.imports.iter().any(|posix| is_built_on(function, posix));
        let route = match survey.claims.get(function) {
            Some(claim) if !claim.wraps => (!forwards(claim)).then(|| Route::Defined(claim.input.clone())),
            _ if interposed.contains(function) => None,
            Some(claim) => Some(Route::Wrapped(claim.input.clone())),
            None if survey.callers.addresses.contains(function) => Some(Route::Pointer),
            None => (survey.callers.of_libraries.contains(function) || planned.contains(function)).then_some(Route::Library),
        };
        found.extend(route.map(|route| Bypass { function, route }));
    }
    Ok(found)
}

/// Whether the program's own version of a function of C11 may call this one of POSIX for its work.
fn is_built_on(own: &str, posix: &str) -> bool {
    let kind = |name: &str| (operation(name), has(name, Attribute::Timed));
    !has(own, Attribute::Interposed) && has(posix, Attribute::Interposed) && kind(own) == kind(posix)
}

fn operation(name: &str) -> Option<SyncOp> {
    Some(lookup(name)?.sync?.0)
}

/// What a linked file defines for the loader.
fn exports(path: &Path) -> Result<BTreeSet<String>, CaptureError> {
    let content = read(path)?;
    let file = object::File::parse(&*content).map_err(|_| CaptureError::NotElf { path: path.to_owned() })?;
    Ok(file.dynamic_symbols().filter(ObjectSymbol::is_definition).filter_map(|symbol| symbol.name().ok().map(str::to_owned)).collect())
}
