//! `fix LIBRARY -- COMMAND`: a library cannot run by itself, so the program of the command is explored for it.

use std::path::Path;

use super::options::Options;
use crate::base::error::Failure;
use crate::base::event::Observer;
use crate::base::wording::pasted;
use crate::infer;
use crate::project::Project;
use crate::project::linked::{self, Linked};

impl Options {
    /// If these options name a library, those that name the program of their command instead. Otherwise they are returned as they are,
    /// and so they are for a prebuilt host, in which only source patches can be verified.
    pub fn host(&self, observer: Observer<'_>) -> Result<Self, Failure> {
        if self.arguments.first().is_some_and(|host| capture::find::record_of(&capture::find::real_file(host.as_ref())).is_none()) {
            return Ok(self.clone());
        }
        Ok(self.library(observer)?.map_or_else(|| self.clone(), |(_, host)| host))
    }

    /// The library that is named, and the options for its host.
    pub(super) fn library(&self, observer: Observer<'_>) -> Result<Option<(Linked, Self)>, Failure> {
        // Opening a program reads all its bitcode.
        if capture::find::record_of(&self.infer.program).is_some_and(|record| record.output != capture::OutputKind::Shared) {
            return Ok(None);
        }
        let open = |path: &Path| Linked::open(&Project::open(path, observer)?.program);
        let library = open(&self.infer.program)?;
        if !library.is_library() {
            return Ok(None);
        }
        let name = pasted(&self.infer.program);
        let Some((program, arguments)) = self.arguments.split_first() else {
            let what = format!("{}: a shared library, which cannot run by itself", self.infer.program.display());
            return Err(Failure::usage(what, format!("give a test program that loads it: atomfix fix {name} ... -- PROGRAM ARGS")));
        };
        let program = Path::new(program);
        let host = open(program).ok().filter(|host| !host.is_library()).ok_or_else(|| {
            let what =
                format!("{}: not a program built with `atomfix cc`, and it did not fail, so no repaired library can be confirmed in it", program.display());
            Failure::usage(
                what,
                format!(
                    "give a load that fails, name such a program, ask only for --patch, or run `atomfix profile {name} -- COMMAND` and `atomfix harden {name}`"
                ),
            )
        })?;
        if !linked::with_libraries(host, arguments, &|_| ()).iter().any(|loaded| loaded.path == library.path) {
            let what = format!("{}: it does not load {}", program.display(), self.infer.program.display());
            return Err(Failure::usage(what, "put the library's folder first in LD_LIBRARY_PATH"));
        }
        let infer = infer::Options { program: program.to_owned(), ..self.infer.clone() };
        Ok(Some((library, Self { infer, arguments: arguments.to_vec(), ..self.clone() })))
    }
}
