//! Compiles and links generated code with a library, by `atomfix cc`.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::OnceLock;

use capture::toolchain::{self, Tool};
use scenarios::declarations::Language;

use crate::base::error::Failure;
use crate::base::input;

/// The options that only the linker reads: those that may be joined to their value, and the others.
const OF_LINKER: [&[&str]; 2] = [&["-l", "-L", "-Wl,"], &["-Xlinker", "-z", "-u", "-T", "-rpath"]];
/// So many lines of the compiler's output are shown.
const LINES_SHOWN: usize = 6;

/// A command line of the compiler, taken apart.
#[derive(Clone, Debug, Default)]
pub(super) struct Arguments {
    pub(super) flags: Vec<String>,
    pub(super) sources: Vec<String>,
    /// Objects, libraries and options of the linker.
    pub(super) inputs: Vec<String>,
}

impl Arguments {
    pub(super) fn split(words: impl IntoIterator<Item = String>) -> Self {
        let (mut split, mut words) = (Self::default(), words.into_iter());
        while let Some(word) = words.next() {
            let value = capture::VALUED_OPTIONS.contains(&&*word).then(|| words.next()).flatten();
            let list = match &*word {
                "-o" | "-c" | "-x" | "-shared" => continue,
                _ if OF_LINKER[0].iter().any(|start| word.starts_with(start)) || OF_LINKER[1].contains(&&*word) => &mut split.inputs,
                _ if word.starts_with(['-', '@']) => &mut split.flags,
                _ if language_of(word.as_ref()).is_some() => &mut split.sources,
                _ => &mut split.inputs,
            };
            list.extend([word].into_iter().chain(value));
        }
        split
    }
}

/// The language of a source file.
pub(super) fn language_of(source: &Path) -> Option<Language> {
    match source.extension()?.to_str()? {
        "c" => Some(Language::C),
        "cc" | "cpp" | "cxx" | "c++" | "C" => Some(Language::Cxx),
        _ => None,
    }
}

/// The flags without a standard of the other language.
pub(super) fn flags_for(language: Language, flags: &[String]) -> Vec<String> {
    let is_fit = |flag: &&String| !flag.starts_with("-std=") || flag.contains("++") == (language == Language::Cxx);
    flags.iter().filter(is_fit).cloned().collect()
}

/// The flags by which libclang finds the headers that the compiler finds.
pub(super) fn flags_of_libclang() -> Result<Vec<String>, Failure> {
    static FLAGS: OnceLock<Result<Vec<String>, Failure>> = OnceLock::new();
    FLAGS.get_or_init(ask_for_flags).clone()
}

fn ask_for_flags() -> Result<Vec<String>, Failure> {
    let output = Command::new(toolchain::find(Tool::Clang)?).arg("-print-resource-dir").output();
    let output =
        output.map_err(|error| Failure::toolchain(format!("clang cannot start: {error}"), "`atomfix doctor` checks the toolchain"))?;
    Ok(vec!["-pthread".to_owned(), "-resource-dir".to_owned(), String::from_utf8_lossy(&output.stdout).trim().to_owned()])
}

/// What every test of a library is linked with.
#[derive(Clone, Debug)]
pub(super) struct Compiler {
    pub(super) atomfix: PathBuf,
    pub(super) inputs: Vec<String>,
    /// Whether some of them need the C++ library.
    pub(super) has_cxx: bool,
}

/// The inner error is the compiler's output.
pub(super) type Compiled = Result<Result<(), String>, Failure>;

impl Compiler {
    pub(super) fn compile(&self, source: &Path, flags: &[String], object: &Path) -> Compiled {
        let language = language_of(source).unwrap_or(Language::C);
        self.run(self.command(language).args(flags_for(language, flags)).args(["-w", "-c"]).arg(source).arg("-o").arg(object))
    }

    pub(super) fn link(&self, language: Language, own: &[&OsStr], flags: &[String], program: &Path) -> Compiled {
        let mut command = self.command(if self.has_cxx { Language::Cxx } else { language });
        command.args(flags.iter().filter(|flag| !flag.starts_with("-std="))).arg("-w").args(own).args(&self.inputs);
        self.run(command.arg("-lm").arg("-o").arg(program))
    }

    fn command(&self, language: Language) -> Command {
        let mut command = Command::new(&self.atomfix);
        command.arg(if language == Language::C { "cc" } else { "c++" }).args(["-g", "-pthread"]).stdin(Stdio::null());
        command
    }

    fn run(&self, command: &mut Command) -> Compiled {
        let cannot = |error| Failure::toolchain(format!("{}: cannot start: {error}", self.atomfix.display()), "install atomfix again");
        let output = command.output().map_err(cannot)?;
        let said = String::from_utf8_lossy(&output.stderr);
        Ok(if output.status.success() { Ok(()) } else { Err(said.lines().take(LINES_SHOWN).map(|line| format!("\n  | {line}")).collect()) })
    }
}

/// Makes a folder, and returns its absolute path.
pub(super) fn folder(path: &Path) -> Result<PathBuf, Failure> {
    let made = std::fs::create_dir_all(path).and_then(|()| std::path::absolute(path));
    made.map_err(|error| Failure::usage(format!("{}: cannot write: {error}", path.display()), input::help_to_write(&error)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_command_line_is_split_by_who_reads_each_word() {
        let split = Arguments::split("-I a.c -O2 q.c -o x -L lib r.cpp libr.a -lz -include b.cc -Wl,-z,now".split(' ').map(str::to_owned));
        assert_eq!(
            [split.flags, split.sources, split.inputs].map(|words| words.join(" ")),
            ["-I a.c -O2 -include b.cc", "q.c r.cpp", "-L lib libr.a -lz -Wl,-z,now"]
        );
    }
}
