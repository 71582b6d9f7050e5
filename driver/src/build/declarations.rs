//! What libclang says of a unit's source: asked of `atomfix-passes`, which loads that library only for this.

use std::ffi::OsString;
use std::process::{Command, Stdio};

use capture::{Unit, toolchain};
use proposer::facts::UnitFacts;
use scenarios::declarations::{Answer, Question};
use scenarios::details::Details;

use super::units::{of_another_build, passes};
use crate::base::error::Failure;
use crate::base::input;

/// The first argument of `atomfix-passes` for this job. A source file and the arguments of `clang -cc1` follow.
const DECLARATIONS: &str = "--declarations";

/// The version of the libclang that patches would use.
pub fn libclang_version() -> Result<String, Failure> {
    Ok(String::from_utf8_lossy(&answer(&mut command(DECLARATIONS)?)?).trim().to_owned())
}

/// `more` are further arguments of `clang -cc1`.
pub(crate) fn facts(unit: &Unit, source: &str, more: &[OsString]) -> Result<UnitFacts, Failure> {
    let mut command = command(DECLARATIONS)?;
    command.arg(source).args(unit.parsing_arguments()).args(more);
    unit.folder().into_iter().for_each(|folder| _ = command.current_dir(folder));
    postcard::from_bytes(&answer(&mut command)?).map_err(|_| of_another_build())
}

/// What libclang says of a header, for generated tests.
pub(crate) fn ask(question: &Question) -> Result<(Answer, Details), Failure> {
    let folder = input::scratch()?;
    let file = folder.path().join("question");
    input::write(&file, &postcard::to_vec(question).expect("a question has a binary form"))?;
    postcard::from_bytes(&answer(command("--api")?.arg(file))?).map_err(|_| of_another_build())
}

fn command(job: &str) -> Result<Command, Failure> {
    let missing =
        || Failure::toolchain(format!("libclang {} is not installed, and patches and `api` need it", toolchain::VERSION), INSTALL);
    let mut command = toolchain::with_llvm_library(&std::path::absolute(passes()).unwrap_or_else(|_| passes()));
    command.env("LIBCLANG_PATH", toolchain::libclang().ok_or_else(missing)?).arg(job).stdin(Stdio::null());
    Ok(command)
}

const INSTALL: &str = "install the package libclang1-22, or libclang=22 from conda-forge";

fn answer(command: &mut Command) -> Result<Vec<u8>, Failure> {
    let output = command.output().map_err(|error| Failure::toolchain(format!("{}: cannot start: {error}", passes().display()), INSTALL))?;
    if output.status.success() {
        return Ok(output.stdout);
    }
    let said = String::from_utf8_lossy(&output.stderr);
    let what = said.lines().next_back().map_or_else(|| format!("libclang ended with {}", output.status), str::to_owned);
    Err(Failure::toolchain(what, "`atomfix doctor` checks the toolchain"))
}
