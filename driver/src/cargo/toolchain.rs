//! Chooses a Rust toolchain whose bitcode we can read or convert.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use capture::rust::{NEWEST_LLVM, llvm_version};

use super::config;
use super::options::{Goal, Options, TARGET};
use crate::base::error::Failure;
use crate::base::event::{Event, Observer};

/// The release that the tests use.
const TESTED: &str = "1.100.1";
/// By which rustup tells its proxies the toolchain, after `+toolchain` and `rust-toolchain.toml`.
pub(super) const CHOICE: &str = "RUSTUP_TOOLCHAIN";
pub(super) const INSTALL_RUST: &str = "install Rust with rustup, and put its `cargo` and `rustc` on PATH";

pub(super) struct Toolchain {
    pub(super) cargo: PathBuf,
    /// What makes cargo use it.
    pub(super) variables: Vec<(&'static str, String)>,
    pub(super) compiler: Compiler,
}

/// What `rustc -vV` says.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Compiler {
    release: String,
    pub(super) host: String,
    /// The major version.
    llvm: u32,
}

impl Compiler {
    fn parse(text: &str) -> Option<Self> {
        let field = |name: &str| text.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(": "));
        Some(Self { release: field("release")?.to_owned(), host: field("host")?.to_owned(), llvm: llvm_version(text)? })
    }

    /// Whether it is from before Rust 1.100.
    pub(super) fn is_old(&self) -> bool {
        self.rank().2[..] < [1, 100][..]
    }

    /// Greater is better: the newest stable release.
    fn rank(&self) -> (u32, bool, Vec<u32>) {
        (self.llvm, !self.release.contains('-'), self.release.split(['.', '-']).map_while(|number| number.parse().ok()).collect())
    }
}

/// The toolchain that a build in this folder would use, in one line.
pub fn describe_toolchain(folder: &Path) -> Result<String, Failure> {
    let Compiler { release, llvm, .. } = choose(&Options::new(Goal::Build, folder), &|_| ())?.compiler;
    Ok(format!("rustc {release}, LLVM {llvm}"))
}

/// The user's toolchain, or else the best one that rustup has installed.
pub(super) fn choose(options: &Options, observer: Observer<'_>) -> Result<Toolchain, Failure> {
    let rustc = config::rustc(options);
    let unusable = |why: &str| Failure::toolchain(format!("{}: {why}", rustc.display()), INSTALL_RUST);
    let version = ask(options, &rustc, &["-vV"]).map_err(|why| unusable(&why))?;
    let compiler = Compiler::parse(&version).ok_or_else(|| unusable("`-vV` does not tell its version of LLVM"))?;
    if compiler.llvm <= NEWEST_LLVM {
        // The cargo that started us belongs to the toolchain of our own environment.
        let is_ours = options.variable(CHOICE) == std::env::var(CHOICE).ok();
        let cargo = options.variable("CARGO").filter(|_| is_ours).unwrap_or_else(|| "cargo".to_owned());
        return Ok(Toolchain { cargo: cargo.into(), variables: Vec::new(), compiler });
    }
    let what = format!("rustc {} uses LLVM {}, and atomfix reads bitcode up to LLVM {NEWEST_LLVM}", compiler.release, compiler.llvm);
    let listed = ask(options, "rustup".as_ref(), &["toolchain", "list"]).unwrap_or_default();
    let names = listed.lines().filter_map(|line| line.split_whitespace().next());
    let Some((name, other)) = names.filter_map(|name| Some((name, installed(options, name)?))).max_by_key(|(_, one)| one.compiler.rank())
    else {
        let next = format!("run `rustup toolchain install {TESTED} --profile minimal`; atomfix then uses it, and your default stays");
        return Err(Failure::toolchain(what, next));
    };
    observer(Event::Warning(&format!("{what}; using the toolchain {name}")));
    Ok(other)
}

/// A toolchain of rustup, if it fits.
fn installed(options: &Options, name: &str) -> Option<Toolchain> {
    let which = |tool| Some(ask(options, "rustup".as_ref(), &["which", "--toolchain", name, tool]).ok()?.trim_end().to_owned());
    let rustc = which("rustc")?;
    let compiler =
        Compiler::parse(&ask(options, rustc.as_ref(), &["-vV"]).ok()?).filter(|one| one.llvm <= NEWEST_LLVM && one.host == TARGET)?;
    Some(Toolchain { cargo: which("cargo")?.into(), variables: vec![(CHOICE, name.to_owned()), ("RUSTC", rustc)], compiler })
}

/// What a tool prints, or why it fails.
fn ask(options: &Options, tool: &Path, arguments: &[&str]) -> Result<String, String> {
    let mut command = Command::new(tool);
    command.args(arguments).current_dir(&options.folder).envs(options.variables.iter().cloned()).stdin(Stdio::null());
    let output = command.output().map_err(|error| format!("cannot be run: {error}"))?;
    if output.status.success() {
        return Ok(String::from_utf8_lossy(&output.stdout).into_owned());
    }
    Err(String::from_utf8_lossy(&output.stderr).lines().next().unwrap_or("it fails").trim_start_matches("error: ").to_owned())
}
