//! `atomfix cc`: runs clang so that each object embeds its bitcode, and each linked file records how it was linked.
//!
//! Where possible, this process `exec`s clang, so that status, signals and output are clang's own. If the call makes objects, it waits
//! instead and then renames their sections: `strip` is to remove them, and GNU tools treat an object with `.llvmbc` as LTO input, and load
//! whichever LLVM they find.
//!
//! If the call may link, `COMPILER_PATH` puts a folder first on clang's search path, in which `ld`, `ld.lld`, .. are symbolic links
//! to this program. Our `linker` module thus gets the complete link command, including response files, temporary objects and start-up
//! files. What else it needs is passed in the variable `ATOMFIX_CALL`.
//!
//! The folder is kept in the user's cache. Without a writable cache it is temporary, and this process removes it after clang exits.

mod ccache;
mod usual_ld;

use std::env;
use std::ffi::{OsStr, OsString};
use std::fs;
use std::io;
use std::os::unix::fs::symlink;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus};

use object::Object;
use serde::{Deserialize, Serialize};

use super::arguments::{self, Additions, Linker, Stage, unsanitized};
use super::cache::users_folder;
use super::relink::embedded;
use super::section::{self, CLANG_SECTION};
use super::toolchain::{self, Tool};
use super::{CaptureError, Language, files, own_header, response};

/// The variable in which the driver tells the linker about the call.
pub(crate) const CALL_VARIABLE: &str = "ATOMFIX_CALL";

/// Where clang looks for programs first.
pub(super) const SEARCH_VARIABLE: &str = "COMPILER_PATH";
const LINKERS: [&str; 6] = ["ld", "ld.bfd", "ld.gold", "ld.lld", "ld.mold", "ld.wild"];
/// The kernel refuses longer variables (131072); beyond this the linker does without the arguments.
const LONGEST_CALL: usize = 120_000;

/// What the linker must know about the driver's call.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Call {
    /// Which driver.
    pub(super) language: Language,
    /// The compiler.
    pub(super) compiler: PathBuf,
    /// The user's arguments, response files not expanded; `None` if there are too many to pass on, or some are not UTF-8.
    pub(super) arguments: Option<Vec<String>>,
    /// The linker that `--ld-path` names.
    pub(super) linker: Option<PathBuf>,
    /// What clang would run as `ld`, if that is known.
    pub(super) ld: Option<PathBuf>,
    /// The user's own `COMPILER_PATH`.
    pub(super) search: Option<String>,
}

/// Runs the compiler. Returns only if it could not be started, or if it had to be waited for.
pub fn run(language: Language, arguments: &[OsString]) -> Result<ExitStatus, CaptureError> {
    let tool = match language {
        Language::C => Tool::Clang,
        Language::Cxx => Tool::ClangCxx,
    };
    let compiler = toolchain::find(tool)?;
    let arguments = &Vec::from_iter(arguments.iter().filter(|argument| !arguments::tunes_gcc_lto(argument)).cloned());
    let expanded = response::expand(arguments);
    let additions = arguments::additions(&expanded);
    if let Some(note) = additions.note {
        note_to_user(note);
    }
    let mut command = toolchain::command(&compiler);
    // The last of them ends the range in which unused arguments get no warning.
    let (last, first) = additions.before.split_last().unzip();
    let list = own_header::folder_with(unsanitized::LIST).filter(|_| matches!(additions.stage, Stage::Link | Stage::Objects(_)));
    let list = list.map(|folder| folder.join(unsanitized::LIST));
    let list = list.map(|path| unsanitized::open(&path).map_err(|source| CaptureError::Read { path, source })).transpose()?;
    let marks = list.as_ref().map(|list| unsanitized::additions(&expanded, list)).unwrap_or_default();
    command.args(first.unwrap_or_default()).args(&additions.warnings).args(marks).args(arguments::mapped::additions(&expanded)).args(last);
    if let Some(folder) = own_header::missing_folder(&expanded) {
        command.arg("-idirafter").arg(folder);
    }
    let start = |source| CaptureError::ToolStart { tool: compiler.clone(), source };
    match &additions.stage {
        Stage::Objects(objects) => {
            let status = command.args(placed(arguments, &additions.after)).status().map_err(start)?;
            // One source may fail and leave the objects of the others.
            objects.iter().for_each(|object| finish(object));
            return Ok(status);
        }
        Stage::Preprocessed(output) if ccache::is_asking() => {
            let status = command.args(placed(arguments, &additions.after)).status().map_err(start)?;
            return if status.success() { ccache::name_folder(output.as_deref()).map(|()| status) } else { Ok(status) };
        }
        // Of a linker that is not installed, clang itself says so best.
        Stage::Link if is_installed(&additions.linker, &compiler) => {}
        Stage::Link | Stage::Preprocessed(_) | Stage::Neither => {
            return Err(start(command.args(placed(arguments, &additions.after)).exec()));
        }
    }
    let program = env::current_exe().map_err(|source| CaptureError::Read { path: "/proc/self/exe".into(), source })?;
    let kept =
        users_folder().map(|cache| cache.join(folder_name(&program))).filter(|folder| fill(folder, &program, &additions.linker).is_ok());
    if let Some(folder) = kept {
        interpose(&mut command, &folder, &compiler, language, arguments, &additions);
        return Err(start(command.exec()));
    }
    let folder = files::temporary()?;
    fill(folder.path(), &program, &additions.linker).map_err(|source| CaptureError::Write { path: folder.path().to_owned(), source })?;
    interpose(&mut command, folder.path(), &compiler, language, arguments, &additions);
    command.status().map_err(start)
}

/// Becomes another program of LLVM. Returns only if that cannot be started.
pub fn run_tool(name: &str, arguments: &[OsString]) -> Result<ExitStatus, CaptureError> {
    let tool = toolchain::find_named(name)?;
    Err(CaptureError::ToolStart { source: Command::new(&tool).args(arguments).exec(), tool })
}

/// Renames the sections that clang added to a new object, and notes what its assembly embeds. What is no such object (`-o /dev/null`) stays
/// as it is.
pub(super) fn finish(object: &Path) {
    let content = object.is_file().then(|| fs::read(object).ok()).flatten().unwrap_or_default();
    let file = object::File::parse(&*content).ok().filter(|_| section::is_elf64(&content));
    let Some(file) = file.filter(|file| file.section_by_name(CLANG_SECTION).is_some()) else { return };
    let noted = embedded::noted(&file, object).unwrap_or_else(|error| {
        note_to_user(&format!("{}: a change of the files that it embeds will not be noticed: {error}", object.display()));
        None
    });
    if let Err(error) = section::append(object, noted.as_ref().map(|line| (embedded::SECTION, line.as_bytes())).as_slice()) {
        note_to_user(&format!("{}: the section {CLANG_SECTION} cannot be renamed: {error}", object.display()));
    }
}

/// Whether the linker that a call asks for can be found.
fn is_installed(linker: &Linker, compiler: &Path) -> bool {
    let name = match linker {
        Linker::Default => return true,
        Linker::Path(path) => return Path::new(path).is_file(),
        Linker::Named(name) => format!("ld.{name}"),
    };
    let real = fs::canonicalize(compiler).ok().and_then(|path| path.parent().map(Path::to_owned));
    let path = env::var_os("PATH").unwrap_or_default();
    let search = env::var_os(SEARCH_VARIABLE).unwrap_or_default();
    real.into_iter().chain(env::split_paths(&path)).chain(env::split_paths(&search)).any(|folder| folder.join(&name).is_file())
}

/// Says one line on stderr, where a compiler's notes go.
pub(super) fn note_to_user(note: &str) {
    use std::io::Write;

    // Nobody is left to tell if stderr is closed.
    let _ = writeln!(io::stderr(), "atomfix: note: {note}");
}

/// The user's arguments with ours behind their options: before a `--`, after which all are inputs.
fn placed<'a>(arguments: &'a [OsString], after: &[&'static str]) -> Vec<&'a OsStr> {
    let end = arguments.iter().position(|argument| argument == "--").unwrap_or(arguments.len());
    let (options, inputs) = arguments.split_at(end);
    let after = after.iter().map(|argument| OsStr::new(*argument));
    options.iter().map(OsString::as_os_str).chain(after).chain(inputs.iter().map(OsString::as_os_str)).collect()
}

fn interpose(command: &mut Command, folder: &Path, compiler: &Path, language: Language, arguments: &[OsString], additions: &Additions) {
    let expanded = response::expand(arguments);
    let joined = |option: &str, path: &Path| OsString::from_iter([option.as_ref(), path.as_os_str()]);
    // A `-B` of the user's comes before the variable, ours before it.
    if expanded.iter().any(|argument| argument.as_encoded_bytes().starts_with(b"-B")) {
        command.arg(joined("-B", folder));
    }
    let mut after: Vec<OsString> = placed(arguments, &additions.after).into_iter().map(OsStr::to_owned).collect();
    let mut linker = None;
    if let Linker::Path(path) = &additions.linker {
        let end = after.iter().position(|argument| argument == "--").unwrap_or(after.len());
        after.insert(end, joined("--ld-path=", &folder.join("ld")));
        linker = Some(PathBuf::from(path));
    }
    let user = env::var(SEARCH_VARIABLE).ok().filter(|path| !path.is_empty());
    let mut call = Call {
        language,
        compiler: compiler.to_owned(),
        arguments: arguments.iter().map(|argument| argument.to_str().map(str::to_owned)).collect(),
        linker,
        ld: (additions.linker == Linker::Default).then(|| usual_ld::find(compiler, &expanded, &folder.join("found"))).flatten(),
        search: user.clone(),
    };
    let mut text = serde_json::to_string(&call).expect("a call has a JSON form");
    if text.len() > LONGEST_CALL {
        call.arguments = None;
        text = serde_json::to_string(&call).expect("a call has a JSON form");
    }
    let mut search = folder.as_os_str().to_owned();
    if let Some(user) = user {
        search.push(":");
        search.push(user);
    }
    command.args(after).env(CALL_VARIABLE, text).env(SEARCH_VARIABLE, search);
}

/// One folder for each place where this program may lie.
fn folder_name(program: &Path) -> String {
    format!("linkers-{:016x}", model::ids::fnv1a(program.as_os_str().as_encoded_bytes()))
}

fn fill(folder: &Path, program: &Path, linker: &Linker) -> io::Result<()> {
    fs::create_dir_all(folder)?;
    let named = match linker {
        Linker::Named(name) if !name.contains('/') => Some(format!("ld.{name}")),
        _ => None,
    };
    for name in LINKERS.iter().copied().chain(named.as_deref()) {
        let link = folder.join(name);
        match symlink(program, &link) {
            Ok(()) => {}
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists && fs::read_link(&link)? == program => {}
            Err(error) => return Err(error),
        }
    }
    Ok(())
}
