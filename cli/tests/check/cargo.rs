//! `cargo atomfix` on small workspaces. Each Rust binary takes seconds to build, so one test looks at several things.

use std::fs;
use std::os::unix::fs::{PermissionsExt, symlink};

use model::pass::{Crates, PassError, RUST};

use crate::check::sandbox::{Said, Sandbox};
use crate::check::suites::statuses;

const EMPTY: &str = "--- Cargo.toml\n[package]\nname = 'empty'\nedition = '2024'\n--- src/lib.rs\n";

/// The files of a text in which a line `--- PATH` begins each, and cargo's link to atomfix in `bin`.
pub(crate) fn unpacked(files: &str) -> Sandbox {
    let sandbox = Sandbox::new();
    for (name, text) in files.split("--- ").filter_map(|file| file.split_once('\n')) {
        fs::create_dir_all(sandbox.path(name).parent().expect("a folder")).expect("a folder in the sandbox");
        sandbox.write(name, text);
        if text.starts_with("#!") {
            fs::set_permissions(sandbox.path(name), fs::Permissions::from_mode(0o755)).expect("permissions");
        }
    }
    fs::create_dir_all(sandbox.path("bin")).expect("a folder in the sandbox");
    symlink(env!("CARGO_BIN_EXE_atomfix"), sandbox.path("bin/cargo-atomfix")).expect("a link");
    sandbox
}

/// Runs a script without the settings of the cargo that runs this test. Cargo looks in its own folder first, unless that is on `PATH`.
pub(crate) fn shell(sandbox: &Sandbox, script: &str) -> Said {
    let path = format!("'{}':$PATH:${{CARGO_HOME:-$HOME/.cargo}}/bin", sandbox.path("bin").display());
    sandbox.shell(&format!("unset CARGO CARGO_INCREMENTAL CARGO_TARGET_DIR CARGO_BUILD_TARGET RUSTC RUSTFLAGS\nPATH={path}\n{script}"))
}

#[test]
fn a_workspace_is_explored_and_a_bug_replayed_until_it_is_fixed() {
    let sandbox = unpacked(include_str!("cargo/workspace.txt"));
    let said = shell(&sandbox, "RUSTC_WRAPPER=/nowhere/sccache cargo atomfix test --features counter/racy -j 2 --json out.json")
        .has(1, &["an update is lost", "counter/src/lib.rs:27", "counter slow: ignored", "doctests are not explored"]);
    let expected = "counter adds failed, counter alone skipped, counter panics passed, counter slow skipped, tool::plain passed";
    assert_eq!(statuses(&sandbox).join(", "), expected);
    assert_eq!(sandbox.shell("ls target; test ! -e Cargo.lock").has(0, &[]).out, "CACHEDIR.TAG\natomfix\n");

    let replay = said.out.lines().find_map(|line| line.strip_prefix("  to reproduce: ")).expect("a command");
    assert!(replay.starts_with("cargo atomfix replay target/atomfix/tests/counter_adds-"), "{replay}");
    shell(&sandbox, replay).has(1, &["reproduced: the same failure", "an update is lost"]);
    shell(&sandbox, "atomfix cargo test -F counter/racy --json out.json -- --ignored").has(0, &[]);
    assert_eq!(statuses(&sandbox), ["counter slow passed"]);
    shell(&sandbox, "cargo atomfix test -F counter/racy nothing").has(2, &["the filter selects no test"]);
    shell(&sandbox, "atomfix check $(cargo atomfix build -p tool)").has(0, &["debug/tool: no failure found"]);

    sandbox.write("counter/src/lib.rs", sandbox.read("counter/src/lib.rs").replace("cfg!(feature = \"racy\")", "false"));
    shell(&sandbox, replay).has(2, &["Compiling counter", "another build", "run `cargo atomfix test` again"]);
    shell(&sandbox, "cargo atomfix test -F counter/racy adds --require-complete").has(0, &["1 passed"]);
}

#[test]
fn an_edit_compiles_only_its_crate_again() {
    let sandbox = unpacked(include_str!("cargo/parts.txt"));
    let run = "program=$(cargo atomfix build -p app); $program; atomfix check $program -v >&2
        ls target/atomfix/*/debug/build/app/*/out/*.parts | wc -l; ls $program.atomfix/build/units | wc -l";
    let numbers = |said: Said| {
        assert!(!said.err.contains("crates.o"), "{said:?}");
        said.out.lines().map(|line| line.parse().expect("a number")).collect::<Vec<u32>>()
    };
    let before = numbers(shell(&sandbox, run).has(0, &[]));
    sandbox.write("app/src/main.rs", sandbox.read("app/src/main.rs").replace("add(20)", "add(30)"));
    // One more object; and for the gate one more module with its object.
    assert_eq!(numbers(shell(&sandbox, run).has(0, &[])), [131, before[1] + 1, before[2] + 2]);
    assert_eq!(before[0], 121);

    let assembly = r#"std::arch::global_asm!(".globl twice", "twice: lea eax, [rdi + rdi]", "ret");"#;
    sandbox.write("app/src/main.rs", sandbox.read("app/src/main.rs") + assembly);
    assert_eq!(numbers(shell(&sandbox, run).has(0, &[]))[..2], [131, before[1] + 1]);
}

/// Keys hash the numbers that the merge gives to equal local names, so stored schedules need the very same module.
#[test]
fn a_dependency_is_read_whole_only_once_and_the_merged_module_is_the_same() {
    const PASSES: &str = "--- passes\n#!/bin/sh\ntee \"$0.order\" | atomfix-passes | tee \"$0.answer\"\n";
    let sandbox = unpacked(&[include_str!("cargo/parts.txt"), PASSES].concat());
    let build = |program: &str| {
        shell(&sandbox, &format!("ATOMFIX_PASSES_BIN=$PWD/passes cargo atomfix build --bin {program}")).has(0, &[]);
        let order = fs::read(sandbox.path("passes.order")).expect("an order");
        let (crates, indexes): (Crates, Vec<Option<&[u8]>>) = postcard::from_bytes(&order[RUST.len()..]).expect("crates");
        (crates, indexes.iter().flatten().count())
    };
    assert_eq!(build("app").1, 0);
    shell(&sandbox, "mkdir app/src/bin; echo 'fn main() { std::thread::spawn(|| tally::add(1)); }' >app/src/bin/other.rs").has(0, &[]);
    let (crates, cached) = build("other");
    // rustc makes two modules for a program: its crate, and the shim of its allocator.
    assert_eq!(crates.own.len() + crates.precompiled.len() - cached, 2);

    let merged = |answer: &[u8]| blake3::hash(postcard::from_bytes::<Result<_, PassError>>(answer).expect("an answer").expect("a module"));
    let whole = passes::serve(&[RUST, &postcard::to_vec(&crates).expect("an order")].concat()).expect("an answer");
    assert_eq!(merged(&fs::read(sandbox.path("passes.answer")).expect("an answer")), merged(&whole));
}

/// rustc's LLVM is newer than ours, and spells these constants differently.
#[test]
fn floating_point_constants_are_those_of_a_plain_build() {
    let main = r#"--- src/main.rs
use std::hint::black_box;
fn main() {
    let singles = [0.1, -0.0, 1e-45, f32::MAX, f32::NAN, f32::from_bits(0xff80_0123), f32::NEG_INFINITY];
    println!("{:x?}", [black_box(1.0) * 0.1f32, black_box(0.0) + 1e-45, black_box(f32::from_bits(0xff80_0123))].map(f32::to_bits));
    println!("{singles:?} {} {:?} a float 1.0e+00 is text", black_box(2.0) * std::f64::consts::PI + 0.1, "1e-7".parse::<f32>());
}
"#;
    let sandbox = unpacked(&[EMPTY, main].concat());
    let plain = shell(&sandbox, "cargo run").has(0, &["[3dcccccd, 1, ff800123]"]).out;
    let ours = shell(&sandbox, "$(cargo atomfix build)").has(0, &[]);
    assert!(!ours.err.contains("using the toolchain"), "{ours:?}");
    assert_eq!(ours.out, plain);
}

#[test]
fn c_that_the_cc_crate_compiles_is_explored() {
    let sandbox = unpacked(include_str!("cargo/native.txt"));
    shell(&sandbox, "cargo atomfix test --offline").has(1, &["FAIL", "count.c:4"]);
}

#[test]
fn an_outdated_lock_file_stays_and_another_atomfix_builds_anew() {
    let sandbox = unpacked(EMPTY);
    shell(&sandbox, "cargo generate-lockfile; chmod a-w Cargo.lock").has(0, &[]);
    let (locked, build) = (sandbox.read("Cargo.lock"), "cargo atomfix build");
    shell(&sandbox, build).has(2, &["Compiling empty", "have no program"]);
    sandbox.write("Cargo.toml", sandbox.read("Cargo.toml") + "version = '2.0.0'\n");
    shell(&sandbox, "cargo atomfix build --locked").has(2, &["--locked was passed"]);
    shell(&sandbox, build).has(2, &["Compiling empty v2.0.0", "have no program"]);
    assert!(!shell(&sandbox, build).has(2, &["have no program"]).err.contains("Compiling"));
    shell(&sandbox, "cp \"$(command -v atomfix)\" other; ./other cargo build").has(2, &["Compiling empty v2.0.0"]);
    assert_eq!(sandbox.read("Cargo.lock"), locked);
}

#[test]
fn what_cannot_be_built_or_has_no_tests_gets_one_message() {
    shell(&unpacked(""), "cargo atomfix test").has(2, &["there is no Cargo.toml"]);
    let sandbox = unpacked(EMPTY);
    for (script, code, text) in [
        ("cargo atomfix test --manifest-path none/Cargo.toml", 2, "none/Cargo.toml: there is no such file"),
        ("cargo atomfix test --json Cargo.toml --manifest-path Cargo.toml", 2, "would overwrite"),
        ("cargo atomfix test -- --bench", 2, "--bench: not supported"),
        ("cargo atomfix replay Cargo.toml", 2, "Cargo.toml: "),
        ("CARGO=/nowhere/cargo atomfix cargo test", 3, "/nowhere/cargo: cannot be run"),
        ("PATH=bin cargo-atomfix test", 3, "install Rust"),
        ("cargo atomfix test --target wasm32-wasip1", 2, "wasm32-wasip1 (--target) is not supported"),
        ("CARGO_BUILD_TARGET=wasm32-wasip1 cargo atomfix test", 2, "(CARGO_BUILD_TARGET) is not supported"),
        ("mkdir .cargo; echo 'build.target = \"wasm32-wasip1\"' >.cargo/config.toml; cargo atomfix build", 2, "(build.target in "),
        ("cargo atomfix test --target x86_64-unknown-linux-gnu", 2, "have no tests"),
        ("rm -r .cargo; echo 'fn f() -> u8 {}' >src/lib.rs; cargo atomfix test", 2, "mismatched types"),
        ("echo '[' >Cargo.toml; cargo atomfix test", 2, "cargo cannot read the workspace"),
    ] {
        let said = shell(&sandbox, script).has(code, &[text]);
        assert_eq!(said.err.lines().filter(|line| line.starts_with("atomfix: ")).count(), 1, "{script}: {}", said.err);
    }
}

#[test]
fn a_newer_llvm_gives_way_to_an_installed_toolchain_or_to_the_command_that_installs_one() {
    let mocks = r#"--- bin/rustc
#!/bin/sh
printf 'host: x86_64-unknown-linux-gnu\nrelease: 1.105.0\nLLVM version: 24.1.0\n'
--- old/rustc
#!/bin/sh
printf 'host: x86_64-unknown-linux-gnu\nrelease: 1.96.0\nLLVM version: 22.1.0\n'
--- old/cargo
#!/bin/sh
echo "the cargo of $RUSTUP_TOOLCHAIN with $RUSTC" >&2; exit 1
--- bin/rustup
#!/bin/sh
if [ "$1" = toolchain ]; then echo 'bin (active, default)'; echo "$MORE"; else echo "./$3/$4"; fi
"#;
    let sandbox = unpacked(&format!("{EMPTY}{mocks}"));
    let newer = "rustc 1.105.0 uses LLVM 24";
    shell(&sandbox, "atomfix cargo test").has(3, &[newer, "rustup toolchain install 1.100.1"]);
    shell(&sandbox, "atomfix doctor").has(0, &["note     Rust: rustc 1.105.0 uses LLVM 24"]);
    shell(&sandbox, "MORE=old atomfix cargo test").has(2, &[newer, "using the toolchain old", "the cargo of old with ./old/rustc"]);
    let said = shell(&sandbox, "RUSTC=old/rustc CARGO=old/cargo atomfix cargo test").has(2, &["with old/rustc"]);
    assert!(!said.err.contains(newer), "{}", said.err);
}
