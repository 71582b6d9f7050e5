//! What clang calls in the place of its linker: the linker itself, and then a record of the link in the output.
//!
//! A link that fails, that makes one more object (`-r`) or that writes no 64-bit ELF file leaves no record. A record that
//! cannot be written is told in one line and changes nothing else: the program is what the user asked for.

use std::collections::BTreeSet;
use std::env;
use std::ffi::{OsStr, OsString};
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus};

use super::driver::{CALL_VARIABLE, Call, SEARCH_VARIABLE, finish, note_to_user};
use super::link_arguments::{self, Link, Named, scripts};
use super::record::{Giver, Input, InputKind, Kept, LINK_SECTION, LinkRecord, OBJECTS_SECTION, OutputKind, RECORD_VERSION};
use super::relink::edits;
use super::section::{self, aside};
use super::{CaptureError, bitcode, command, files, members, response};

/// Whether this process was called in the place of a linker, by a clang that `driver` runs.
#[must_use]
pub fn is_requested(program: &OsStr) -> bool {
    let name = Path::new(program).file_name().and_then(OsStr::to_str).unwrap_or_default();
    (name == "ld" || name.starts_with("ld.")) && env::var_os(CALL_VARIABLE).is_some()
}

/// Links, and records the link. `program` is the name that clang called.
pub fn run(program: &OsStr, arguments: &[OsString]) -> Result<ExitStatus, CaptureError> {
    let text = env::var(CALL_VARIABLE).unwrap_or_default();
    let call: Call = serde_json::from_str(&text)
        .map_err(|error| CaptureError::DamagedInput { origin: format!("the variable {CALL_VARIABLE}"), why: error.to_string() })?;
    let linker = real_linker(program, &call)?;
    let (mut command, arguments) = (Command::new(&linker), &link_arguments::without_idle_plugin_options(arguments));
    command.args(arguments);
    restore_environment(&mut command, &call);
    let start = |source| CaptureError::ToolStart { tool: linker.clone(), source };

    let Some(line) = response::expand(arguments).into_iter().map(|argument| argument.into_string().ok()).collect::<Option<Vec<_>>>() else {
        note_to_user("this link has arguments that are not UTF-8: it is not recorded");
        return Err(start(command.exec()));
    };
    let folder = env::current_dir().map_err(|source| CaptureError::Read { path: ".".into(), source })?;
    let link = link_arguments::parse(&line, &folder);
    let given = Given::of(&call);
    finish_objects(&link, &given, &folder);
    let Some(kind) = link.kind else {
        return Err(start(command.exec()));
    };
    let (inputs, objects) = inputs(&link, &given, &folder);
    let mut recorded = link.arguments.clone();
    for input in inputs.iter().filter(|input| input.kept.is_some()) {
        // Clang's random names are gone after the link, and would make each record another one.
        recorded[input.argument] = input.path.display().to_string();
    }
    let before = state(&link.output);
    let status = command.status().map_err(start)?;
    if status.success() && state(&link.output) != before {
        let linked = linked_unstripped(&linker, &link, &inputs, &call);
        let record = LinkRecord {
            version: RECORD_VERSION,
            output: kind,
            language: call.language,
            folder,
            call: call.arguments.unwrap_or_default(),
            linker,
            arguments: recorded,
            inputs,
            linked,
            hardened: None,
        };
        write(&link.output, &record, &objects);
    }
    Ok(status)
}

/// The units that a link took, if it dropped their bitcode and could choose among archive members. The same link without `-s` shows them.
fn linked_unstripped(linker: &Path, link: &Link, inputs: &[Input], call: &Call) -> Option<Vec<String>> {
    let line = Vec::from_iter(link.arguments.iter().filter(|argument| !aside::strips(argument)).cloned());
    if line.len() == link.arguments.len() || !inputs.iter().any(|input| (input.kind, input.giver) == (InputKind::Archive, Giver::User)) {
        return None;
    }
    let folder = files::temporary().ok()?;
    let (mut again, output) = (Command::new(linker), folder.path().join("unstripped"));
    restore_environment(again.args(link_arguments::without_side_outputs(line.into_iter())).arg("-o").arg(&output), call);
    command::run(&mut again, "the linker", "an unstripped copy").ok()?;
    let content = fs::read(output).ok()?;
    let units = bitcode::units_of(&object::File::parse(&*content).ok()?).ok()?;
    Some(units.into_iter().map(|unit| blake3::hash(unit).to_hex().to_string()).collect::<Vec<_>>()).filter(|units| !units.is_empty())
}

/// The linker that clang would have called.
fn real_linker(program: &OsStr, call: &Call) -> Result<PathBuf, CaptureError> {
    let name = Path::new(program).file_name().and_then(OsStr::to_str).unwrap_or("ld");
    if let Some(linker) = call.linker.as_ref().or(call.ld.as_ref().filter(|_| name == "ld")) {
        return absolute(linker);
    }
    let mut command = Command::new(&call.compiler);
    command.arg(format!("-print-prog-name={name}")).args(call.arguments.iter().flatten());
    restore_environment(&mut command, call);
    let answer = command.output().map_err(|source| CaptureError::ToolStart { tool: call.compiler.clone(), source })?;
    let path = PathBuf::from(String::from_utf8_lossy(&answer.stdout).trim_end());
    // A linker that is not found is answered by its bare name.
    if path.components().count() > 1 { absolute(&path) } else { Err(CaptureError::ToolMissing { tool: name.to_owned(), looked: None }) }
}

fn absolute(path: &Path) -> Result<PathBuf, CaptureError> {
    std::path::absolute(path).map_err(|source| CaptureError::Read { path: path.to_owned(), source })
}

fn restore_environment(command: &mut Command, call: &Call) {
    command.env_remove(CALL_VARIABLE);
    match &call.search {
        Some(search) => command.env(SEARCH_VARIABLE, search),
        None => command.env_remove(SEARCH_VARIABLE),
    };
}

/// What tells a file that was just written from an older one.
fn state(path: &Path) -> Option<(u64, u64, i64, i64)> {
    path.metadata().ok().map(|metadata| (metadata.ino(), metadata.len(), metadata.mtime(), metadata.mtime_nsec()))
}

fn inputs(link: &Link, given: &Given, folder: &Path) -> (Vec<Input>, Vec<u8>) {
    // The tools that build a Python package delete its objects, or its whole build folder.
    let keeps_all =
        link.kind == Some(OutputKind::Shared) && link.inputs.iter().any(|input| defines_python_module(&folder.join(&input.path)));
    let mut objects = Vec::new();
    let mut inputs = Vec::new();
    for Named { argument, path } in &link.inputs {
        // What cannot be read, the linker will complain about.
        let Ok(content) = fs::read(folder.join(path)) else { continue };
        let kind = link_arguments::kind_of(&content);
        let hash = (kind != InputKind::Shared).then(|| members::hash(&folder.join(path), &content));
        let by_user = given.names(&link.arguments[*argument]);
        let original_name =
            if by_user == Some(true) { (keeps_all && kind == InputKind::Object).then(|| path.clone()) } else { temporary_of(path) };
        let (path, giver, kept) = match original_name {
            Some(name) => {
                let kept = Kept { offset: objects.len(), length: content.len() };
                objects.extend_from_slice(&content);
                (name, Giver::User, Some(kept))
            }
            None if by_user == Some(false) && !has_bitcode(kind, &content) => (path.clone(), Giver::Compiler, None),
            None => (path.clone(), Giver::User, None),
        };
        inputs.push(Input { argument: *argument, path, kind, giver, hash, kept });
    }
    (inputs, objects)
}

/// Whether a file is an object with the entry point that CPython looks up.
fn defines_python_module(path: &Path) -> bool {
    let content = path.extension().filter(|extension| *extension == "o").and_then(|_| fs::read(path).ok()).unwrap_or_default();
    let is_entry = |name: String| ["PyInit_", "PyModExport_"].iter().any(|start| name.starts_with(start));
    object::File::parse(&*content).is_ok_and(|file| members::defined(&file).into_iter().any(is_entry))
}

/// Whether a file is an object that carries bitcode: one that `-save-temps` left, if the user did not name it.
fn has_bitcode(kind: InputKind, content: &[u8]) -> bool {
    kind == InputKind::Object
        && object::File::parse(content).is_ok_and(|file| bitcode::units_of(&file).is_ok_and(|units| !units.is_empty()))
}

/// Finishes the objects that clang made in this very call.
fn finish_objects(link: &Link, given: &Given, folder: &Path) {
    let is_new = |argument: &String| !argument.starts_with('-') && given.names(argument) != Some(true);
    link.inputs.iter().filter(|input| is_new(&link.arguments[input.argument])).for_each(|input| finish(&folder.join(&input.path)));
}

/// The arguments that the user gave.
struct Given(Option<BTreeSet<OsString>>);

impl Given {
    fn of(call: &Call) -> Self {
        Self(call.arguments.as_ref().map(|arguments| {
            let arguments: Vec<OsString> = arguments.iter().map(OsString::from).collect();
            let mut names = BTreeSet::new();
            let mut library = false;
            for argument in response::expand(&arguments) {
                let text = argument.to_string_lossy().into_owned();
                if library {
                    names.insert(format!("-l{text}").into());
                }
                library = text == "-l";
                if let Some(passed) = text.strip_prefix("-Wl,") {
                    names.extend(passed.split(',').map(OsString::from));
                }
                names.insert(argument);
            }
            names
        }))
    }

    /// Whether the user named this argument of the linker; `None` if the user's arguments are not known.
    fn names(&self, argument: &str) -> Option<bool> {
        self.0.as_ref().map(|names| names.contains(OsStr::new(argument)))
    }
}

/// For an object that clang made for this call alone (`/tmp/a-1b2c3d.o`): the name it would have (`a.o`).
fn temporary_of(path: &Path) -> Option<PathBuf> {
    let folder =
        ["TMPDIR", "TMP", "TEMP", "TEMPDIR"].into_iter().find_map(env::var_os).map_or_else(|| PathBuf::from("/tmp"), PathBuf::from);
    let (name, random) = path.file_name()?.to_str()?.strip_suffix(".o")?.rsplit_once('-')?;
    let is_random = random.len() >= 6 && random.bytes().all(|byte| byte.is_ascii_hexdigit());
    let name = if name.is_empty() { "stdin" } else { name };
    (path.parent()? == folder.as_path() && is_random).then(|| PathBuf::from(format!("{name}.o")))
}

fn write(output: &Path, record: &LinkRecord, objects: &[u8]) {
    if !output.is_file() || !files::head(output).is_some_and(|head| section::is_elf64(&head)) {
        return;
    }
    let text = serde_json::to_vec(record).expect("a record has a JSON form");
    let (scripts, linked) = (scripts::noted(record), edits::noted(output));
    let mut sections: Vec<(&str, &[u8])> =
        vec![(LINK_SECTION, &text), (OBJECTS_SECTION, objects), (scripts::SECTION, scripts.as_bytes()), (edits::SECTION, &linked)];
    sections.retain(|(_, content)| !content.is_empty());
    if let Err(error) = aside::attach(output, &record.arguments, &sections) {
        note_to_user(&format!("{}: the link cannot be recorded, so atomfix cannot work on it: {error}", output.display()));
    }
}
