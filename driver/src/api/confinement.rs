//! What keeps generated calls from changing anything outside: the sandbox, and code that is linked into each generated program.

use std::path::Path;
use std::process::Command;
use std::sync::LazyLock;

use explorer::runner::surroundings::Surroundings;
use scenarios::calls::Api;
use scenarios::code::protocol::{CONFINE_VARIABLE, CONFINEMENT};
use scenarios::rules::Mark;
use scenarios::scenario::NAMES;

use crate::base::error::Failure;
use crate::base::input;

/// A program is confined unless a rule allows a call to reach further.
pub(super) fn is_confined(api: &Api) -> bool {
    !api.numbered().any(|(id, _)| api.is(id, Mark::Allow))
}

/// Whether searches run in the sandbox, and the kernel confines every other run.
pub(super) fn is_enforced(api: &Api) -> bool {
    static HAS_LANDLOCK: LazyLock<bool> = LazyLock::new(|| {
        let Ok(folder) = input::scratch() else { return false };
        let asks_for_version =
            format!("long syscall(long, ...); int main(void) {{ return syscall({}, 0L, 0L, 1L) < 1; }}", libc::SYS_landlock_create_ruleset);
        let probe = folder.path().join("probe");
        capture::compile_c(&asks_for_version, &[], &probe).is_ok() && Command::new(probe).status().is_ok_and(|status| status.success())
    });
    is_confined(api) && sandbox::is_on() && *HAS_LANDLOCK
}

/// Those of a search in a scratch folder, where the first string of scenarios names a folder.
pub(super) fn surroundings(api: &Api, folder: &Path) -> Surroundings {
    // Without it, only a call that needs a folder fails.
    let _ = std::fs::create_dir(folder.join(NAMES[0]));
    let mut surroundings = Surroundings::of(Some(folder.to_owned()), ["HOME", "TMPDIR"].map(|name| (name.into(), folder.into())).into());
    surroundings.variables.push((CONFINE_VARIABLE.into(), u8::from(is_confined(api)).to_string().into()));
    surroundings
}

/// Compiles the confinement, after the C code in `before`. Started by anything but a search of `api`, the program works in `work` beside
/// the object. It has no bitcode, since it runs before any runtime can.
pub(super) fn compile(api: &Api, before: &str, object: &Path) -> Result<(), Failure> {
    let folder = object.with_file_name("work");
    let folder: String = folder.as_os_str().as_encoded_bytes().iter().map(|byte| format!("\\{byte:03o}")).collect();
    let settings = format!("#define API_FOLDER \"{folder}\"\n#define API_IS_CONFINED {}\n", u8::from(is_confined(api)));
    Ok(capture::compile_c(&[before, &settings, CONFINEMENT].concat(), &["-c".as_ref(), "-w".as_ref()], object)?)
}
