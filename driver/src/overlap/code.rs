//! Reads the code of a test program, for the choice of overlapped calls.

use std::path::PathBuf;

use inference::overlap::boundary::file;
use inference::overlap::code::{Code, Naming};

use crate::base::error::Failure;
use crate::base::wording::readable;
use crate::build::gated::Subject;
use crate::build::names::plain_name;
use crate::build::objects::objects;
use crate::build::units;
use crate::project::linked::Linked;

/// The code of the program that was last asked for. The tests of one program follow each other.
#[derive(Default)]
pub(crate) struct LastCode(Option<(PathBuf, Result<Code, Failure>)>);

impl LastCode {
    pub(crate) fn of(&mut self, subject: &Subject) -> Result<&Code, Failure> {
        let last = self.0.take_if(|(path, _)| *path != subject.program).and_then(|(_, code)| code.ok());
        let read = || (subject.program.clone(), read_code(subject).map(|code| code.inheriting(last)));
        self.0.get_or_insert_with(read).1.as_ref().map_err(Clone::clone)
    }
}

pub(crate) fn read_code(subject: &Subject) -> Result<Code, Failure> {
    let (program, cache) = (subject.extracted(&|_| ())?, subject.project.cache());
    if subject.own().is_library() || program.functions.iter().any(|function| model::rust::is_source(file(function))) {
        return Err(Failure::usage(
            "only the calls of a C or C++ program that was built with `atomfix cc` can be overlapped",
            "name such a test",
        ));
    }
    let files = |linked: &Linked| {
        let modules = units::extract(&Vec::from_iter(&linked.capture.units), &cache);
        modules.map(|all| all.iter().flat_map(|module| &module.functions).map(|function| file(function).to_owned()).collect())
    };
    let libraries = subject.linked.iter().filter(|linked| linked.is_library()).map(files).collect::<Result<_, _>>()?;
    Ok(Code::of(program, &objects(&subject.linked, &cache)?, libraries, Naming { readable, plain: plain_name }))
}
