//! `atomfix doctor`: is everything here that atomfix needs, and if not, which command mends it.
//!
//! A tool is well if it runs and is of version 22; the compilers, if a program that they make runs. What only makes
//! exploration slower when it is missing (FSGSBASE, system call user dispatch) is told, but is no fault.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};

use capture::CaptureError;
use capture::toolchain::{self, Tool};
use driver::Failure;
use driver::wording::counted;

use crate::render::Detail;
use crate::render::paths::relative;
use crate::terminal::exit::Exit;

/// The command line of `doctor`.
#[derive(clap::Args)]
#[command(after_help = "Examples:\n  atomfix doctor -v\n  atomfix doctor ./app.hard")]
pub(crate) struct Arguments {
    /// Also show whether this program is hardened, from which build, and with which certificate
    program: Option<PathBuf>,
}

/// What was found out about one thing.
enum Finding {
    /// It is as it should be.
    Good(String),
    /// It is missing or wrong, and this command mends it.
    Bad { why: String, mend: String },
    /// Things work without it.
    Note(String),
}

const TOOLS: [Tool; 4] = [Tool::Clang, Tool::ClangCxx, Tool::Ar, Tool::Nm];
const C_PROGRAM: (&str, &str, &str) = ("program.c", "#include <pthread.h>\nint main(void) { return 0; }\n", "libc6-dev binutils");
const CXX_PROGRAM: (&str, &str, &str) = ("program.cpp", "#include <mutex>\nint main() { std::mutex m; m.lock(); return 0; }\n", "g++");

/// Runs the command.
pub(crate) fn run(arguments: &Arguments, detail: Detail) -> anyhow::Result<ExitCode> {
    let mut findings: Vec<(String, Finding)> =
        TOOLS.iter().map(|&tool| (format!("{}-{}", tool.name(), toolchain::VERSION), version(tool))).collect();
    findings.push((driver::PASSES.to_owned(), has_passes()));
    findings.push(("C programs".to_owned(), makes_programs(Tool::Clang, C_PROGRAM)));
    findings.push(("C++ programs".to_owned(), makes_programs(Tool::ClangCxx, CXX_PROGRAM)));
    findings.push((format!("{}-{}", Tool::Lld.name(), toolchain::VERSION), optional(version(Tool::Lld), "`-fuse-ld=lld`")));
    findings.push(("libclang".to_owned(), libclang()));
    findings.push(("ThreadSanitizer".to_owned(), thread_sanitizer()));
    findings.push(("make".to_owned(), optional(runs("make", "make"), "a project with a Makefile")));
    findings.push(("z3".to_owned(), optional(runs("z3", "z3"), "`check --strategy mcr`")));
    findings.push(("git".to_owned(), optional(runs("git", "git"), "`check --changed-since`")));
    findings.push(("Rust".to_owned(), rust()));
    findings.push(("sandbox".to_owned(), has_sandbox()));
    findings.push(("FSGSBASE".to_owned(), fsgsbase()));
    findings.push(("user dispatch".to_owned(), user_dispatch()));
    let program = arguments.program.as_deref().map(about).transpose()?;
    let fixes: Vec<&String> =
        findings.iter().filter_map(|(_, finding)| if let Finding::Bad { mend, .. } = finding { Some(mend) } else { None }).collect();
    match fixes.len() {
        0 => println!("the toolchain is ready"),
        count => println!("the toolchain is not ready: {}", counted(count, "problem")),
    }
    for (name, finding) in &findings {
        match finding {
            Finding::Good(found) if detail == Detail::Full => println!("ok       {name}: {found}"),
            Finding::Good(_) => {}
            Finding::Note(note) => println!("note     {name}: {note}"),
            Finding::Bad { why, .. } => println!("MISSING  {name}: {why}"),
        }
    }
    for fix in BTreeSet::from_iter(&fixes) {
        println!("  help: {fix}");
    }
    if !fixes.is_empty() {
        println!("  help: without root, take LLVM from conda-forge, as the manual page install.md describes");
    }
    if let Some(program) = program {
        println!("{}", relative(&program));
    }
    Ok(if fixes.is_empty() { Exit::Clean } else { Exit::Toolchain }.into())
}

/// How to install these Debian packages, or their like.
fn install(packages: &str) -> String {
    if Path::new("/usr/bin/apt-get").exists() {
        format!("sudo apt-get update && sudo apt-get install -y {packages}")
    } else {
        format!("install your distribution's packages for {packages}")
    }
}

/// What a program says of itself. A hardened one may have been shipped, without the inputs of its link or its link record.
fn about(program: &Path) -> Result<String, Failure> {
    let certificate = |hash: Option<String>| hash.map_or_else(|| "no certificate".to_owned(), |hash| format!("certificate {hash}"));
    let real = capture::find::real_file(program);
    let what = match (capture::find::record_of(&real).and_then(|record| record.hardened), capture::find::hardened_mark(&real)) {
        (Some(from), _) => {
            format!("hardened from {}, build {}, {}", from.original.display(), from.original_hash, certificate(from.certificate))
        }
        (None, Some(mark)) => format!("hardened and stripped, {}", certificate(Some(mark).filter(|mark| mark != "-"))),
        (None, None) => format!("built by atomfix, {}, not hardened", counted(capture::open_any(&real)?.units.len(), "unit")),
    };
    Ok(format!("{}: {what}", program.display()))
}

/// Whether a tool runs and is of the right version.
fn version(tool: Tool) -> Finding {
    let bad = |why: String| Finding::Bad { why, mend: mend_tool(tool) };
    let path = match (toolchain::find(tool), toolchain::unversioned(tool).next()) {
        (Ok(path), _) | (Err(CaptureError::ToolMissing { looked: None, .. }), Some(path)) => path,
        (Err(error), _) => return bad(error.to_string()),
    };
    let wanted = toolchain::VERSION;
    match toolchain::version_of(&path) {
        Some(found) if found.starts_with(&format!("{wanted}.")) => Finding::Good(format!("{found} ({})", path.display())),
        Some(found) => bad(format!("{} is version {found}, not {wanted}", path.display())),
        None => bad(format!("{} does not run, or does not tell its version", path.display())),
    }
}

/// What only some builds or options need is no fault.
fn optional(finding: Finding, user: &str) -> Finding {
    match finding {
        Finding::Bad { mend, .. } => Finding::Note(format!("missing; only {user} needs it: {mend}")),
        good => good,
    }
}

fn has_sandbox() -> Finding {
    match (sandbox::refusal(), sandbox::refusal_of_namespaces()) {
        (Some(refusal), _) => Finding::Note(format!("none, so programs run only with --no-sandbox: {}; {}", refusal.why, refusal.help)),
        (None, Some(refusal)) => Finding::Note(format!("without namespaces, and so slower: {}; {}", refusal.why, refusal.help)),
        (None, None) => Finding::Good("explored programs get private files, processes, IPC objects and ports".to_owned()),
    }
}

fn libclang() -> Finding {
    driver::libclang_version().map_or_else(|Failure { what, next, .. }| Finding::Note(format!("{what}: {next}")), Finding::Good)
}

fn thread_sanitizer() -> Finding {
    match driver::suite::thread_sanitizer_runtime() {
        Ok(path) => Finding::Good(path.display().to_string()),
        Err(failure) => Finding::Note(format!("missing; only tests that cannot be explored to their end need it: {}", failure.next)),
    }
}

/// Whether `cargo atomfix` would find a toolchain here.
fn rust() -> Finding {
    match driver::cargo::describe_toolchain(&std::env::current_dir().unwrap_or_default()) {
        Ok(found) => Finding::Good(found),
        Err(Failure { what, next, .. }) => Finding::Note(format!("{what}; only `cargo atomfix` needs it: {next}")),
    }
}

/// Whether the part of atomfix that has LLVM is where it is looked for, and starts.
fn has_passes() -> Finding {
    let path = driver::passes();
    let mend = if path.exists() { mend_tool(Tool::Clang) } else { "make install".to_owned() };
    let bad = |why: String| Finding::Bad { why: format!("{}: {why}", path.display()), mend };
    match toolchain::with_llvm_library(&path).arg("--version").output() {
        Ok(output) if output.status.success() => Finding::Good(path.display().to_string()),
        Ok(output) => bad(String::from_utf8_lossy(&output.stderr).lines().next().unwrap_or("does not work").to_owned()),
        Err(error) => bad(format!("cannot start: {error}")),
    }
}

fn mend_tool(tool: Tool) -> String {
    match std::env::var_os(toolchain::FOLDER_VARIABLE).filter(|folder| !folder.is_empty()) {
        Some(_) => format!("unset {}, or point it to the folder with the tools of LLVM {}", toolchain::FOLDER_VARIABLE, toolchain::VERSION),
        None => install(tool.package()),
    }
}

/// Whether a program that the compiler makes runs.
fn makes_programs(compiler: Tool, (name, text, packages): (&str, &str, &str)) -> Finding {
    let bad = |why: String| Finding::Bad { why, mend: install(packages) };
    let Ok(compiler) = toolchain::find(compiler) else {
        return Finding::Bad { why: "there is no compiler".to_owned(), mend: mend_tool(compiler) };
    };
    let folder = match tempfile::tempdir() {
        Ok(folder) => folder,
        Err(error) => {
            return Finding::Bad {
                why: format!("no temporary folder: {error}"),
                mend: "set TMPDIR to a folder that can be written".to_owned(),
            };
        }
    };
    let (source, program) = (folder.path().join(name), folder.path().join("program"));
    let made = fs::write(&source, text).and_then(|()| Command::new(&compiler).args(["-pthread", "-o"]).arg(&program).arg(&source).output());
    match made {
        Err(error) => bad(error.to_string()),
        Ok(output) if !output.status.success() => bad(String::from_utf8_lossy(&output.stderr)
            .lines()
            .find(|line| line.contains("error"))
            .unwrap_or("they do not compile")
            .to_owned()),
        Ok(_) => match Command::new(&program).status() {
            Ok(status) if status.success() => Finding::Good("compile, link and run".to_owned()),
            Ok(status) => bad(format!("a program that does nothing ended with {status}")),
            Err(error) => bad(format!("a program that does nothing does not start: {error}")),
        },
    }
}

fn runs(tool: &str, package: &str) -> Finding {
    match Command::new(tool).arg("--version").output() {
        Ok(output) => Finding::Good(String::from_utf8_lossy(&output.stdout).lines().next().unwrap_or("runs").to_owned()),
        Err(error) => Finding::Bad { why: error.to_string(), mend: install(package) },
    }
}

/// Whether programs may set the FS base themselves, which the fast driver of `check` does at each switch of threads.
fn fsgsbase() -> Finding {
    const HWCAP2: u64 = 26;
    const FSGSBASE: u64 = 1 << 1;
    let slower = "`check` switches threads in a slower way";
    let Ok(auxiliary) = fs::read("/proc/self/auxv") else {
        return Finding::Note(format!("/proc/self/auxv cannot be read; {slower}"));
    };
    let word = |bytes: &[u8]| bytes.try_into().map(u64::from_ne_bytes).unwrap_or_default();
    let found = auxiliary.as_chunks::<16>().0.iter().any(|entry| word(&entry[..8]) == HWCAP2 && word(&entry[8..]) & FSGSBASE != 0);
    if found {
        Finding::Good("programs may use it".to_owned())
    } else {
        Finding::Note(format!("not offered by this kernel and processor; {slower}"))
    }
}

/// Whether the kernel is new enough to hand system calls back to the program (Linux 5.11).
fn user_dispatch() -> Finding {
    const SINCE: (u32, u32) = (5, 11);
    let release = fs::read_to_string("/proc/sys/kernel/osrelease").unwrap_or_default();
    let mut numbers = release.split(['.', '-']).map_while(|part| part.trim().parse::<u32>().ok());
    match (numbers.next(), numbers.next()) {
        (Some(major), Some(minor)) if (major, minor) >= SINCE => Finding::Good(format!("Linux {}", release.trim())),
        _ => Finding::Note(format!("Linux {} is older than 5.11; `check` starts a process for each schedule", release.trim())),
    }
}
