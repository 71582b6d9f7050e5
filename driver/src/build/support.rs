//! The few lines of C that shared libraries need beside a runtime, compiled when a build is linked.

use std::ffi::OsStr;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use super::runtime::Runtime;
use crate::base::error::Failure;
use crate::base::input;
use crate::base::starts::preload_entries;
use crate::project::cannot_write;

/// The gate as a library to preload.
const GATE: &str = "libatomfix-gate.so";
/// The plugin that pytest finds by its variables.
const PYTEST: &str = "atomfix_pytest";

/// A C array of these strings and a null.
fn strings<'t>(name: &str, texts: impl Iterator<Item = &'t OsStr>) -> String {
    let literal = |text: &OsStr| text.as_encoded_bytes().iter().map(|byte| format!("\\{byte:03o}")).collect::<String>();
    let entries: String = texts.map(|text| format!("\"{}\", ", literal(text))).collect();
    format!("static const char *const {name}[] = {{{entries}0}};\n")
}

/// Compiles a text, and returns the link arguments that add it and export these symbols.
fn linked(text: &str, exported: &[&str], object: &Path) -> Result<Vec<String>, Failure> {
    capture::compile_c(text, &["-c".as_ref()], object)?;
    Ok(exported.iter().map(|name| format!("--export-dynamic-symbol={name}")).chain([object.display().to_string()]).collect())
}

fn redirection<'p>(replaced: impl Iterator<Item = [&'p Path; 2]>, visibility: &str) -> String {
    let table = strings("plugins", replaced.flatten().map(Path::as_os_str));
    format!("#define VISIBILITY \"{visibility}\"\n{table}{}", include_str!("support/plugins.c"))
}

/// Link arguments with which `dlopen` of an original opens its replacement.
pub(super) fn plugins<'p>(replaced: impl Iterator<Item = [&'p Path; 2]>, is_library: bool, scratch: &Path) -> Result<Vec<String>, Failure> {
    let (visibility, exported): (_, &[&str]) = if is_library { ("hidden", &[]) } else { ("default", &["dlopen"]) };
    linked(&redirection(replaced, visibility), exported, &scratch.join("plugins.o"))
}

/// Those with which OpenMP's runtime tells ours of its events.
pub(super) fn openmp(scratch: &Path) -> Result<Vec<String>, Failure> {
    linked(
        concat!(include_str!("support/openmp_tasks.c"), include_str!("support/openmp.c")),
        &["ompt_start_tool", "__atomfix_start_openmp"],
        &scratch.join("openmp.o"),
    )
}

/// The waits for a condition, in C and in both libraries of C++.
const WAITS: [&str; 7] = [
    "pthread_cond_wait",
    "pthread_cond_timedwait",
    "pthread_cond_clockwait",
    "cnd_wait",
    "cnd_timedwait",
    "_ZNSt18condition_variable4waitERSt11unique_lockISt5mutexE",
    "_ZNSt3__118condition_variable4waitERNS_11unique_lockINS_5mutexEEE",
];

/// Those with which threads pause after they release an injected lock, and before they wait for a condition.
pub(super) fn pauses(scratch: &Path) -> Result<Vec<String>, Failure> {
    pausing(&[model::abi::LOCK_RELEASE.name, model::abi::SCOPE_CLOSE.name], "", scratch)
}

/// The same for the unlocks of the program's own mutexes.
pub(crate) fn unlock_pauses(scratch: &Path) -> Result<Vec<String>, Failure> {
    let unlocks = ["pthread_mutex_unlock", "pthread_rwlock_unlock", "pthread_spin_unlock", "mtx_unlock"];
    let wrappers = unlocks.map(|unlock| format!("PAUSE_AFTER_UNLOCK({unlock})\n")).concat();
    pausing(&unlocks, &[include_str!("support/unlock_pauses.c"), &wrappers].concat(), scratch)
}

fn pausing(releases: &[&str], wrappers: &str, scratch: &Path) -> Result<Vec<String>, Failure> {
    let text = [include_str!("support/pauses.c"), wrappers, &WAITS.map(|wait| format!("PAUSE_BEFORE({wait})\n")).concat()].concat();
    let wraps = releases.iter().chain(&WAITS).map(|name| format!("-Wl,--wrap={name}"));
    Ok(wraps.chain(linked(&text, &[], &scratch.join("pauses.o"))?).collect())
}

/// Those that add ThreadSanitizer's `runtime`, and have it write its races to a file.
pub(super) fn thread_sanitizer(runtime: &Path, scratch: &Path) -> Result<Vec<String>, Failure> {
    let mut arguments = linked(include_str!("support/races.c"), &[], &scratch.join("races.o"))?;
    let (archive, exports) = (runtime.display().to_string(), format!("--dynamic-list={}.syms", runtime.display()));
    let libraries = "-Wl,--no-whole-archive,--no-as-needed,-lpthread,-lrt,-lm,-ldl,-lresolv,--pop-state";
    arguments.extend(["-Wl,--push-state,--whole-archive".to_owned(), archive, libraries.to_owned(), exports]);
    Ok(arguments)
}

/// Makes the program that runs a prebuilt host with the gate and the instrumented libraries of a `folder`.
pub(super) fn launcher<'p>(replaced: impl Iterator<Item = [&'p Path; 2]>, folder: &Path, out: &Path) -> Result<(), Failure> {
    let scratch = input::scratch()?;
    preloaded(&redirection(replaced, "default"), &Runtime::Gate.unpack(scratch.path())?, &folder.join(GATE))?;
    // Not beside the libraries, which Python would take for modules. Writing the file reports any error.
    let python = folder.join("python");
    let _ = std::fs::create_dir(&python);
    input::write(&python.join(PYTEST).with_extension("py"), include_bytes!("support/atomfix_pytest.py"))?;
    let variables = [
        ("LD_LIBRARY_PATH", ":", folder.as_os_str()),
        ("LD_PRELOAD", ":", GATE.as_ref()),
        ("PYTHONPATH", ":", python.as_os_str()),
        ("PYTEST_PLUGINS", ",", PYTEST.as_ref()),
    ];
    let table = strings("variables", variables.into_iter().flat_map(|(name, separator, entry)| [name.as_ref(), separator.as_ref(), entry]));
    Ok(capture::compile_c(&(table + include_str!("support/launcher.c")), &[], out)?)
}

/// Makes a library to preload, with which threaded processes describe their start in the folder `notes`.
pub(crate) fn noting_starts(notes: &Path, library: &Path) -> Result<(), Failure> {
    let text = strings("notes", [notes.as_os_str()].into_iter()) + include_str!("support/starts.c");
    capture::compile_c(&text, &["-shared".as_ref()], library)?;
    open_folder_of(library)
}

/// Makes one with which a server hands its connections to the socket with this folder and name.
pub(crate) fn tapping(control: [&OsStr; 2], library: &Path) -> Result<(), Failure> {
    let lists = preload_entries(library).flat_map(|(name, entry)| [name.as_ref(), entry]);
    let code = concat!(
        include_str!("support/tap/line.c"),
        include_str!("support/tap/names.c"),
        include_str!("support/tap/streams.c"),
        include_str!("support/tap/datagrams.c"),
        include_str!("support/tap/peers.c"),
        include_str!("support/tap/processes.c"),
    );
    let text = strings("control", control.into_iter().chain([library.as_os_str()])) + &strings("lists", lists) + code;
    capture::compile_c(&text, &["-shared".as_ref()], library)?;
    open_folder_of(library)
}

/// Makes one with which the second program runs in place of the first.
pub(crate) fn exchanging(programs: [&Path; 2], library: &Path) -> Result<(), Failure> {
    let text = strings("files", programs.into_iter().map(Path::as_os_str)) + include_str!("support/exchange.c");
    capture::compile_c(&text, &["-shared".as_ref()], library)?;
    open_folder_of(library)
}

/// A library of hooks that do nothing.
pub(super) fn no_recorder(folder: &Path) -> Result<PathBuf, Failure> {
    let library = folder.join("libatomfix-no-recorder.so");
    capture::compile_c(include_str!("support/no_recorder.c"), &["-shared".as_ref()], &library)?;
    Ok(library)
}

/// The recorder as a library to preload into a host that was not built with atomfix.
pub(crate) fn preloaded_recorder(folder: &Path) -> Result<PathBuf, Failure> {
    let library = folder.join("libatomfix-recorder.so");
    preloaded("", &Runtime::Record.unpack(folder)?, &library)?;
    open_folder_of(&library).map(|()| library)
}

/// Lets other users load a library from a temporary folder, since a test may start its processes as one of them.
fn open_folder_of(library: &Path) -> Result<(), Failure> {
    let folder = library.parent().unwrap_or(library);
    std::fs::set_permissions(folder, PermissionsExt::from_mode(0o711)).map_err(|error| cannot_write(folder, &error))
}

fn preloaded(text: &str, archive: &Path, library: &Path) -> Result<(), Failure> {
    let options = ["-shared", "-Wl,-Bsymbolic,-z,now,--whole-archive"].map(OsStr::new);
    Ok(capture::compile_c(text, &[&options[..], &[archive.as_os_str(), "-Wl,--no-whole-archive".as_ref()]].concat(), library)?)
}
