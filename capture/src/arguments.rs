//! Decides which arguments `atomfix cc` adds to a compiler call.
//!
//! Validation is left to clang. This module only scans for the few arguments that matter, and knows which options take a separate value.
//! Added arguments go between `--start-no-unused-arguments` and its closing flag, so that clang never warns about an argument that the user
//! did not give.
//!
//! | the call | added |
//! |---|---|
//! | `-S`, `-emit-llvm`, `-cc1`, `-print-..` | nothing |
//! | anything else | the bitcode, before optimization |
//! | it compiles, and has no `-g..` | `-gline-tables-only`, and a mark that says so |
//! | it compiles, and has `-W..` | a copy of each such flag, which clang stores with the unit and does not read |
//! | it has `-flto` | `-fno-lto`, the opposite of each option that needs it, and a note |

pub(super) mod mapped;
pub(super) mod unsanitized;

use std::ffi::{OsStr, OsString};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

/// What to change in a call.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Additions {
    /// To put in front of the user's arguments, so that a later one of theirs wins.
    pub(super) before: Vec<&'static str>,
    /// To put behind the user's options, so that it wins over them.
    pub(super) after: Vec<&'static str>,
    /// More to put in front: they keep the user's warning flags with the unit.
    pub(super) warnings: Vec<OsString>,
    /// How far the call goes.
    pub(super) stage: Stage,
    /// The linker that `-fuse-ld=` or `--ld-path=` asks for.
    pub(super) linker: Linker,
    /// What the user must be told.
    pub(super) note: Option<&'static str>,
}

/// How far a call goes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) enum Stage {
    /// It may end in a link.
    #[default]
    Link,
    /// It ends with objects, which are these if all goes well.
    Objects(Vec<PathBuf>),
    /// It preprocesses sources with line markers, into this file or else to standard output.
    Preprocessed(Option<PathBuf>),
    /// It does none of these.
    Neither,
}

/// Which linker a call asks for.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) enum Linker {
    /// None in particular.
    #[default]
    Default,
    /// `ld.NAME`.
    Named(String),
    /// This program.
    Path(OsString),
}

const EMBED: [&str; 4] = ["-Xclang", "-fembed-bitcode=all", "-Xclang", "-disable-O0-optnone"];
/// clang leaves warning flags out of the command that it embeds. It keeps this option, which only says what a cache of modules ignores.
pub(super) const KEPT_WARNING: &str = "-fmodules-ignore-macro=";
/// The same option marks a command whose debug information the user did not ask for.
pub(super) const ADDED_LINES: &str = "-fmodules-ignore-macro=atomfix_line_tables";
const LTO_NOTE: &str = "-flto is ignored: objects are compiled to native code, and carry their bitcode beside it";

/// Options whose value is the next argument, so that it is not taken for an option itself.
pub const VALUED_OPTIONS: &[&str] = &[
    "-o",
    "-x",
    "-I",
    "-D",
    "-U",
    "-L",
    "-l",
    "-T",
    "-u",
    "-e",
    "-z",
    "-F",
    "-A",
    "-G",
    "-B",
    "-include",
    "-imacros",
    "-isystem",
    "-iquote",
    "-idirafter",
    "-iprefix",
    "-iwithprefix",
    "-iwithprefixbefore",
    "-isysroot",
    "-iframework",
    "-include-pch",
    "-ivfsoverlay",
    "-MF",
    "-MT",
    "-MQ",
    "-MJ",
    "-Xlinker",
    "-Xassembler",
    "-Xpreprocessor",
    "-Xclang",
    "-mllvm",
    "-target",
    "--target",
    "-arch",
    "--param",
    "-rpath",
    "-framework",
    "--sysroot",
    "-dumpdir",
    "-working-directory",
    "-resource-dir",
    "-serialize-diagnostics",
    "--config",
    "-gen-reproducer",
    "-Xanalyzer",
    "-Xcuda-ptxas",
    "-Xopenmp-target",
    "-stdlib++-isystem",
    "--output",
    "--language",
];

const SOURCES: &[&str] = &[
    "c", "i", "ii", "cc", "cp", "cxx", "cpp", "CPP", "c++", "C", "CC", "CXX", "m", "mi", "mm", "M", "mii", "ll", "bc", "cppm", "ccm",
    "cxxm", "c++m", "ixx",
];

/// Whether an option only tunes GCC's `-flto`. A Python that GCC has built passes these to the compiler of each extension.
pub(super) fn tunes_gcc_lto(argument: &OsStr) -> bool {
    ["-flto-partition=", "-flto-compression-level=", "-fuse-linker-plugin"]
        .iter()
        .any(|option| argument.as_bytes().starts_with(option.as_bytes()))
}

/// Looks through arguments in which response files are already expanded.
pub(super) fn additions(arguments: &[OsString]) -> Additions {
    let mut additions = Additions::default();
    let mut untouched = false;
    let mut debug = false;
    let mut assembly_text = false;
    let mut language: Option<Vec<u8>> = None;
    let mut arguments = arguments.iter().map(OsString::as_os_str);
    let mut only_inputs = false;
    let mut sources = Vec::new();
    let mut output = None;
    let (mut warnings, mut without_lto) = (Vec::new(), Vec::new());
    let (mut objects, mut neither, mut preprocesses, mut unmarked) = (false, false, false, false);
    while let Some(argument) = arguments.next() {
        let text = argument.as_bytes();
        if only_inputs || text == b"-" || !text.starts_with(b"-") {
            if is_compiled(argument, language.as_deref()) {
                sources.push(argument);
            }
            continue;
        }
        let value = VALUED_OPTIONS.iter().any(|option| option.as_bytes() == text).then(|| arguments.next()).flatten();
        match text {
            b"--" => only_inputs = true,
            b"-x" | b"--language" => language = value.map(|value| value.as_bytes().to_vec()),
            b"-Xclang" => untouched |= value.is_some_and(|value| value.as_bytes().starts_with(b"-emit-")),
            b"-o" | b"--output" => output = value.map(PathBuf::from),
            b"-c" | b"--compile" => objects = true,
            b"-E" | b"--preprocess" => preprocesses = true,
            b"-P" | b"-dM" => unmarked = true,
            b"-M" | b"-MM" | b"-fsyntax-only" | b"--analyze" | b"--precompile" => neither = true,
            b"-S" | b"--assemble" | b"-emit-llvm" | b"-emit-ast" | b"-cc1" | b"-cc1as" => untouched = true,
            b"-fno-integrated-as" | b"-no-integrated-as" | b"-save-temps" | b"--save-temps" => assembly_text = true,
            b"-fwhole-program-vtables" => without_lto.push("-fno-whole-program-vtables"),
            b"-fvirtual-function-elimination" => without_lto.push("-fno-virtual-function-elimination"),
            b"-fno-lto" => additions.after.clear(),
            _ if text.starts_with(b"-print-") || text.starts_with(b"--print-") => untouched = true,
            _ if text == b"-flto" || text.starts_with(b"-flto=") => additions.after = vec!["-fno-lto"],
            _ if text.starts_with(b"--output=") => output = Some(OsStr::from_bytes(&text[9..]).into()),
            _ if text.starts_with(b"-o") && !text.starts_with(b"-objc") => output = Some(OsStr::from_bytes(&text[2..]).into()),
            _ if text.starts_with(b"-save-temps=") => assembly_text = true,
            _ if text.starts_with(b"-x") => language = Some(text[2..].to_vec()),
            _ if text.starts_with(b"-g") && !text.starts_with(b"-gcc") => debug = true,
            _ if is_warning_flag(text) => {
                warnings.extend([OsString::from("-Xclang"), [OsStr::new(KEPT_WARNING), argument].join(OsStr::new(""))])
            }
            _ => linker(argument, &mut additions.linker),
        }
    }
    if untouched {
        return Additions { stage: Stage::Neither, ..Additions::default() };
    }
    additions.stage = if neither || (preprocesses && (unmarked || sources.is_empty())) {
        Stage::Neither
    } else if preprocesses {
        Stage::Preprocessed(output.filter(|output| output != "-"))
    } else if objects {
        Stage::Objects(output.map_or_else(|| sources.iter().map(|source| object_of(source)).collect(), |output| vec![output]))
    } else {
        Stage::Link
    };
    additions.note = (!additions.after.is_empty()).then_some(LTO_NOTE);
    additions.after.extend(without_lto.into_iter().filter(|_| additions.note.is_some()));
    additions.before = [&["--start-no-unused-arguments"][..], &EMBED].concat();
    if !sources.is_empty() && !debug {
        // Assemblers that read clang's text complain about the sums in its newest form of line tables.
        additions.before.extend(assembly_text.then_some("-gdwarf-4"));
        additions.before.extend(["-gline-tables-only", "-Xclang", ADDED_LINES]);
    }
    additions.before.push("--end-no-unused-arguments");
    if !sources.is_empty() {
        additions.warnings = warnings;
    }
    additions
}

fn is_warning_flag(text: &[u8]) -> bool {
    text.starts_with(b"-W") && ![b"-Wl,", b"-Wa,", b"-Wp,"].iter().any(|passed_on| text.starts_with(*passed_on))
}

fn linker(argument: &OsStr, linker: &mut Linker) {
    let text = argument.as_bytes();
    if let Some(path) = text.strip_prefix(b"--ld-path=") {
        *linker = Linker::Path(OsStr::from_bytes(path).to_owned());
    } else if let Some(name) = text.strip_prefix(b"-fuse-ld=")
        && !matches!(linker, Linker::Path(_))
    {
        *linker = match str::from_utf8(name) {
            Ok("" | "ld") | Err(_) => Linker::Default,
            Ok(path) if path.starts_with('/') => Linker::Path(path.into()),
            Ok(name) => Linker::Named(name.to_owned()),
        };
    }
}

/// The object that a source file becomes if no name is given.
fn object_of(source: &OsStr) -> PathBuf {
    Path::new(Path::new(source).file_stem().unwrap_or_default()).with_added_extension("o")
}

/// Whether an input is source code that the front end compiles.
pub(super) fn is_compiled(input: &OsStr, language: Option<&[u8]>) -> bool {
    match language {
        Some(language) if language != b"none" => !language.starts_with(b"assembler"),
        _ => input.to_str().and_then(|name| name.rsplit_once('.')).is_some_and(|(_, extension)| SOURCES.contains(&extension)),
    }
}

#[cfg(test)]
mod tests;
