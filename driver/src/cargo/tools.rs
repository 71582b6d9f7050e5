//! Installs the links through which cargo and build scripts call atomfix. Cargo does not notice when they point to a different atomfix, so
//! this module then forces a rebuild.

use std::ffi::OsString;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::{Path, PathBuf};
use std::{fs, io};

use super::options::TARGET;
use super::runner::RUNNER;

const WRAPPER: &str = capture::rust::wrapper::NAME;
/// The variable that the `cc` crate reads, our compiler, and the system's.
const COMPILERS: [(&str, &str, &str); 2] = [("CC", "atomfix-cc", "cc"), ("CXX", "atomfix-c++", "c++")];
/// The folder of what is built for the target, and not for the host.
const OUTPUT: &str = "ATOMFIX_CARGO_OUTPUT";

/// Where the links are. It goes first on cargo's `PATH`, because a runner or a C compiler cannot have a space in its path.
pub(super) fn folder(own: &Path) -> PathBuf {
    own.join("tools")
}

/// Makes the links in our target folder. If they led to another atomfix, all that it built is outdated.
pub(super) fn install(own: &Path, atomfix: &Path) -> io::Result<()> {
    let (tools, file) = (folder(own), fs::metadata(atomfix)?);
    fs::create_dir_all(&tools)?;
    let turn = fs::File::open(&tools)?;
    turn.lock()?;
    let (stamp, version) = (tools.join("version"), format!("{} {:?} {}\n", atomfix.display(), file.modified()?, file.len()));
    if fs::read_to_string(&stamp).is_ok_and(|known| known == version) {
        return Ok(());
    }
    outdate(&own.join(TARGET))?;
    for name in [WRAPPER, RUNNER].into_iter().chain(COMPILERS.map(|(_, ours, _)| ours)) {
        // If one stays, the link fails.
        let _ = fs::remove_file(tools.join(name));
        symlink(atomfix, tools.join(name))?;
    }
    for (variable, ours, system) in COMPILERS {
        // Host and target have one triple, so the `cc` crate reads the same variable for both.
        let script = format!(
            "#!/bin/sh\ncase ${{OUT_DIR-}} in \"${OUTPUT}\"/*) exec {ours} \"$@\" ;; esac\nexec ${{HOST_{variable}:-${{{variable}:-{system}}}}} \"$@\"\n"
        );
        let path = tools.join(format!("target-{ours}"));
        fs::write(&path, script)?;
        fs::set_permissions(&path, fs::Permissions::from_mode(0o755))?;
    }
    fs::write(stamp, version)
}

/// What makes cargo build with the tools, into our folder. Other wrappers, such as sccache, would hand out objects without bitcode.
pub(super) fn variables(own: &Path) -> Vec<(String, OsString)> {
    let mut path = folder(own).into_os_string();
    path.push(":");
    path.push(std::env::var_os("PATH").unwrap_or_default());
    let runner = format!("CARGO_TARGET_{}_RUNNER", TARGET.replace('-', "_").to_uppercase());
    let variables = [
        ("PATH", path),
        ("RUSTC_WRAPPER", folder(own).join(WRAPPER).into()),
        ("RUSTC_WORKSPACE_WRAPPER", OsString::new()),
        ("CARGO_TARGET_DIR", own.into()),
        ("CARGO_BUILD_BUILD_DIR", own.into()),
        (&runner, RUNNER.into()),
        (OUTPUT, own.join(TARGET).into()),
    ];
    let compilers = COMPILERS.map(|(variable, ours, _)| (format!("{variable}_{TARGET}"), format!("target-{ours}").into()));
    // The `cc` crate prefers the first spelling, which a shell between us and cargo would drop.
    let respelled = compilers.clone().map(|(name, value)| (name.replace('-', "_"), value));
    variables.map(|(name, value)| (name.to_owned(), value)).into_iter().chain(compilers).chain(respelled).collect()
}

/// Removes cargo's fingerprints. Profiles, plans and schedules beside the binaries stay.
fn outdate(folder: &Path) -> io::Result<()> {
    for entry in fs::read_dir(folder).into_iter().flatten() {
        let entry = entry?;
        match entry.file_name().to_str().filter(|_| entry.file_type().is_ok_and(|kind| kind.is_dir())) {
            Some(".fingerprint" | "fingerprint") => fs::remove_dir_all(entry.path())?,
            Some("out") | None => {}
            Some(_) => outdate(&entry.path())?,
        }
    }
    Ok(())
}
