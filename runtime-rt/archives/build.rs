//! Builds the runtime archives and puts them where the library embeds them from, so that the `atomfix` binary is one file that works.
//!
//! Stable cargo passes no archive from one crate to another, so this runs cargo itself, with a target folder of its own (the outer one
//! is locked). All profiles and clippy share that folder, since they build the same archives.
//!
//! Cargo's output holds all of `core`, `alloc` and the runtime's other dependencies. Each archive is reduced to one object with only the
//! code that its entry points reach. All other symbols are hidden, so it neither bloats the program nor clashes with its symbols. The entry
//! points are weak: a program that defines one of these functions itself, as tinycthread does with C11's, keeps its own.
//!
//! The lock archives have a second object, `interposers.c`, so that they also work in a link that `capture` has no part in.

use std::collections::BTreeSet;
use std::hash::{DefaultHasher, Hasher};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

/// Each archive's name, package and features.
const ARCHIVES: [(&str, &str, &str); 5] =
    [("record", "record", ""), ("lock", "lock", ""), ("lock_hidden", "lock", "library"), ("gate", "gate", ""), ("monitor", "monitor", "")];

/// The packages that go into programs for production, and so must keep their marks for Intel CET.
const SHIPPED: [&str; 2] = ["lock", "monitor"];
/// `endbr64` at every target of an indirect branch. Rust's own option for it is unstable, and this one of LLVM does not cover jump tables.
const BRANCH_TRACKING: [&str; 2] = ["-Cllvm-args=-x86-indirect-branch-tracking", "-Cllvm-args=-min-jump-table-entries=1000000"];

/// What stand-ins call that a program may lack: C++'s functions, and those of newer versions of glibc.
const OF_CXX: [&str; 2] = ["_ZNSt*", "__cxa_guard_acquire"];
const NEWER: [&str; 2] = ["__isoc23_*", "epoll_pwait2"];

const INTERPOSERS: &str = "interposers.c";

fn main() {
    let out = PathBuf::from(env::var_os("OUT_DIR").expect("cargo sets OUT_DIR"));
    let workspace = PathBuf::from(env::var_os("CARGO_MANIFEST_DIR").expect("cargo sets CARGO_MANIFEST_DIR")).join("../..");
    for part in [
        "runtime-rt/record",
        "runtime-rt/lock",
        "runtime-rt/gate",
        "runtime-rt/monitor",
        "model",
        "enforce/monitors",
        "explore/explorer",
        "explore/traffic",
    ] {
        for changing in ["src", "Cargo.toml"] {
            println!("cargo::rerun-if-changed={}", workspace.join(part).join(changing).display());
        }
    }
    for file in ["Cargo.toml", "Cargo.lock", "explore/sandbox/src/digest.rs", "explore/sandbox/src/protocol.rs"] {
        println!("cargo::rerun-if-changed={}", workspace.join(file).display());
    }
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rerun-if-changed={INTERPOSERS}");
    println!("cargo::rerun-if-env-changed={LLVM}");
    // Cargo locks the profile's folder. The target folder has no mark of its own if another tool created it.
    let profile = out.ancestors().find(|folder| folder.join(".cargo-lock").is_file());
    let target = profile.and_then(Path::parent).unwrap_or(&out).join("atomfix-archives");
    for (name, package, features) in ARCHIVES {
        let built = build(&workspace, &target, package, features);
        let reduced = out.join(format!("libatomfix_rt_{name}.a"));
        let (object, doors) = (reduced.with_extension("o"), doors(&built));
        reduce(&built, &doors, &object, package);
        let interposers = (package == "lock").then(|| interpose(&object, &doors, features));
        pack([object].into_iter().chain(interposers), &reduced);
        println!("cargo::rustc-env={}_HASH={:016x}", name.to_uppercase(), hash(&reduced));
    }
}

/// Made here, so that the command need not read all of an archive each time it runs.
fn hash(file: &Path) -> u64 {
    let mut hasher = DefaultHasher::new();
    hasher.write(&fs::read(file).expect("the archive was just made"));
    hasher.finish()
}

/// Each by itself, as an archive and nothing else: cargo optimizes across crates only what is no Rust library as well.
fn build(workspace: &Path, target: &Path, package: &str, features: &str) -> PathBuf {
    let mut cargo = Command::new(env::var_os("CARGO").expect("cargo sets CARGO"));
    cargo.current_dir(workspace).args(["rustc", "--quiet", "--profile", "runtime", "--crate-type", "staticlib", "--features", features]);
    cargo.arg(format!("--package=atomfix-rt-{package}")).arg("--target-dir").arg(target);
    // What clippy and coverage tools set is meant for the outer build, not for code that runs inside other programs.
    for variable in ["RUSTC_WORKSPACE_WRAPPER", "RUSTC_WRAPPER", "CARGO_ENCODED_RUSTFLAGS", "RUSTFLAGS", "CLIPPY_ARGS"] {
        cargo.env_remove(variable);
    }
    if package == "gate" {
        // What all processors since 2009 have: an instruction that counts bits, above all.
        cargo.env("RUSTFLAGS", "-C target-cpu=x86-64-v2");
        // Intel's Skylake family decodes a jump anew each time if it crosses such a boundary, and hooks are full of jumps.
        cargo.args(["--", "-Cllvm-args=-x86-branches-within-32B-boundaries"]);
    }
    if SHIPPED.contains(&package) {
        cargo.arg("--").args(BRANCH_TRACKING);
    }
    if package == "lock" {
        // Most of it is slow paths, and every hardened file has a copy. The fast paths say themselves what is inlined.
        cargo.arg("-Copt-level=s");
        // In a pointer to a member function of C++, an odd address would mean a virtual function.
        cargo.arg("-Cllvm-args=-align-all-functions=1");
    }
    let status = cargo.status().expect("cargo starts");
    assert!(status.success(), "the runtime archives do not build");
    target.join("runtime").join(format!("libatomfix_rt_{package}.a"))
}

/// Names the folder of LLVM, also to `llvm-sys`.
const LLVM: &str = "LLVM_SYS_221_PREFIX";

fn tool(name: &str) -> Command {
    let folder = env::var_os(LLVM).map_or_else(|| PathBuf::from("/usr/lib/llvm-22"), PathBuf::from);
    Command::new(folder.join("bin").join(name))
}

fn run(command: &mut Command) -> String {
    let output =
        command.output().unwrap_or_else(|error| panic!("{command:?} does not start (install binutils, clang-22 and llvm-22): {error}"));
    assert!(output.status.success(), "{command:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).expect("names of symbols are text")
}

/// Makes one object that has nothing but the doors of `from` and what they need.
fn reduce(from: &Path, doors: &BTreeSet<String>, object: &Path, package: &str) {
    // GNU's linker: LLVM's drops the unwind tables when it leaves sections out of an object.
    run(Command::new("ld.bfd")
        .args(["-r", "--gc-sections", "-o"])
        .arg(object)
        .args(["-zibt", "-zshstk"].into_iter().filter(|_| SHIPPED.contains(&package)))
        .args(doors.iter().map(|door| format!("--undefined={door}")))
        .arg(from));
    // `capture` prunes a shipped runtime by its sections.
    if !SHIPPED.contains(&package) {
        join_sections(object);
    }
    let kept = object.with_extension("doors");
    fs::write(&kept, doors.iter().map(|door| format!("{door}\n")).collect::<String>()).expect("OUT_DIR can be written");
    // The bitcode of `core` and of the runtime itself has no business in a program.
    run(tool("llvm-objcopy")
        .args(["--strip-debug", "--remove-section=.llvmbc", "--remove-section=.llvmcmd"])
        .arg(format!("--keep-global-symbols={}", kept.display()))
        .arg("--weaken")
        .arg(object));
    // Linkers keep one section group of a name, and would give the program's Rust code our empty personality routine.
    run(tool("llvm-objcopy").arg("--redefine-sym=DW.ref.rust_eh_personality=DW.ref.atomfix_eh_personality").arg(object));
}

/// Joins the sections of each kind. The gate has 9,000, on which GNU's linker would spend two thirds of each link.
fn join_sections(object: &Path) {
    let (script, joined) = (object.with_extension("ld"), object.with_extension("joined"));
    let rules = [".text", ".rodata", ".data.rel.ro"].map(|kind| format!("{kind} 0 : {{ *({kind} {kind}.*) }}\n")).concat();
    fs::write(&script, format!("SECTIONS {{\n{rules}}}\n")).expect("OUT_DIR can be written");
    run(Command::new("ld.bfd").args(["-r", "-T"]).arg(script).arg(object).arg("-o").arg(&joined));
    fs::rename(joined, object).expect("OUT_DIR can be written");
}

/// Compiles the object that defines the functions of libc for which the lock `runtime` has stand-ins, and has these call the originals
/// through it.
fn interpose(runtime: &Path, doors: &BTreeSet<String>, features: &str) -> PathBuf {
    let matches = |patterns: &[&str], name: &str| {
        patterns.iter().any(|pattern| pattern.strip_suffix('*').map_or(name == *pattern, |start| name.starts_with(start)))
    };
    // The C++ library is not interposed: it waits in libc.
    let stood_in_for = doors.iter().filter_map(|door| door.strip_prefix("__atomfix_instead_of_"));
    let names: Vec<&str> = stood_in_for.filter(|name| !matches(&OF_CXX, name)).collect();
    let is_library = features == "library";
    // Injected code in an executable's libraries may call its hooks.
    let hidden = if is_library { "__atomfix_*" } else { "__atomfix_instead_of_*" };
    let optional = OF_CXX.iter().chain(&NEWER).map(|name| format!("--weaken-symbol={name}"));
    run(tool("llvm-objcopy").arg("--wildcard").arg(format!("--set-symbol-visibility={hidden}=hidden")).args(optional).arg(runtime));
    run(tool("llvm-objcopy").args(names.iter().map(|name| format!("--redefine-sym={name}=__atomfix_next_{name}"))).arg(runtime));
    let list: String = names.iter().map(|name| format!(" F({name}, {})", u8::from(matches(&NEWER, name)))).collect();
    let object = runtime.with_extension("interposers.o");
    run(tool("clang")
        .args(["-c", "-O2", "-w", "-fPIC", "-fno-builtin", "-fcf-protection", INTERPOSERS, &format!("-DALL(F)={list}")])
        .args(is_library.then_some("-DLIBRARY"))
        .arg("-o")
        .arg(&object));
    object
}

fn pack(objects: impl Iterator<Item = PathBuf>, to: &Path) {
    let _ = fs::remove_file(to);
    run(tool("llvm-ar").arg("qcS").arg(to).args(objects));
    run(tool("llvm-ar").arg("s").arg(to));
}

/// The symbols of C and of the C++ library that an archive's own crate defines for others: hooks and interposed functions.
fn doors(archive: &Path) -> BTreeSet<String> {
    let own = archive.file_stem().and_then(|stem| stem.to_str()?.strip_prefix("lib")).expect("lib…").to_owned() + "-";
    let listed = run(tool("llvm-nm").args(["--defined-only", "--extern-only", "--format=posix", "--print-file-name"]).arg(archive));
    // Each line: the archive, its member in brackets and a colon, then the symbol, its kind, and more.
    let parts = listed.lines().filter_map(|line| line.split_once('[')?.1.split_once("]: "));
    let names = parts.filter(|(member, _)| member.starts_with(&own)).filter_map(|(_, rest)| rest.split(' ').next());
    let plain = |name: &&str| name.starts_with("_ZNSt") || !["_ZN", "_R", "__rust", "rust_"].iter().any(|prefix| name.starts_with(prefix));
    names.filter(plain).map(str::to_owned).collect()
}
