//! Ordinary ways to build and ship a program: they work, or are refused with their cause.

use crate::check::sandbox::{LOST_UPDATE, Sandbox};

#[test]
fn a_stripped_hardened_program_holds_no_bitcode_and_no_build_path() {
    let sandbox = Sandbox::new();
    sandbox.write("other.c", "int formula(int private_input) { return private_input * 7919; }\n");
    sandbox.compile("app.c", LOST_UPDATE, &["other.c"]);
    sandbox
        .shell("atomfix profile ./app --seed 1 --no-experiments --runs 5; atomfix harden ./app -o hard; grep -q private_input hard")
        .has(0, &[]);
    let hash = blake3::hash(sandbox.read("app.atomfix/certificate.json").as_bytes());
    for strip in ["llvm-strip-22", "strip -g", "strip"] {
        sandbox.shell(&format!("{strip} hard -o shipped; ./shipped")).has(0, &[]);
        sandbox.shell(r#"grep -aoF -e private_input -e "$PWD" -e .atombc -e -cc1 shipped"#).has(1, &[]);
        sandbox.shell("atomfix check ./shipped").has(2, &["a stripped hardened program"]);
    }
    sandbox
        .shell("llvm-strip-22 shipped; atomfix doctor shipped")
        .has(0, &[&format!("shipped: hardened and stripped, certificate {hash}")]);
    sandbox.shell("atomfix harden ./app -o shipped").has(0, &[]);
}

#[test]
fn sanitizer_builds_are_refused_by_name() {
    let sandbox = Sandbox::new();
    for (flag, name) in [("-fsanitize=address", "AddressSanitizer"), ("-fsanitize=thread", "ThreadSanitizer")] {
        sandbox.compile("app.c", LOST_UPDATE, &[flag]);
        for command in ["check", "profile"] {
            sandbox.atomfix(&[command, "./app"]).has(2, &[name, flag]);
        }
    }
    sandbox.compile("app.c", LOST_UPDATE, &["-fsanitize=undefined"]);
    sandbox.shell("atomfix check ./app").has(1, &["failure: assert"]);
}

#[test]
fn a_race_inside_a_foreign_library_or_plugin_leaves_the_search_incomplete() {
    let sandbox = Sandbox::new();
    sandbox.write("bump.c", "int n;\nvoid bump(void) { n++; }\n");
    sandbox.shell("clang-22 -shared -fPIC bump.c -o libbump.so; clang-22 -c bump.c").has(0, &[]);
    let source = "#include <dlfcn.h>
#include <pthread.h>
void bump(void), (*call)(void);
static void *work(void *p) { call(); return p; }
int main(void) { pthread_t t; call = FIND; pthread_create(&t, 0, work, 0); work(0); pthread_join(t, 0); }
";
    for (flags, note) in [
        (&[r#"-DFIND=dlsym(dlopen("./libbump.so", RTLD_NOW), "bump")"#][..], "can load libraries with dlopen"),
        (&["-DFIND=bump", "./libbump.so"], "links uninstrumented code"),
        (&["-DFIND=bump", "bump.o"], "links uninstrumented code"),
    ] {
        sandbox.compile("app.c", source, flags);
        sandbox.shell("atomfix check ./app --require-complete").has(4, &[note]);
    }
    let said = sandbox.shell("atomfix check ./app --against ./app -v").has(0, &[]);
    assert!(said.out.lines().any(|line| line.starts_with("covered") && line.ends_with("modeled operations only")), "{}", said.out);
}

#[test]
fn an_address_space_limit_is_named() {
    let sandbox = Sandbox::new();
    sandbox.compile("app.c", LOST_UPDATE, &[]);
    sandbox.shell("ulimit -v 16777216; atomfix check ./app").has(2, &["address space limit of 16384 MiB (`ulimit -v`)"]);
}

#[test]
fn a_signal_during_the_build_is_not_blamed_on_the_compiler() {
    let sandbox = Sandbox::new();
    sandbox.compile("app.c", LOST_UPDATE, &[]);
    // As a signal to the process group would, this ends the compiler and reaches atomfix.
    sandbox.shell(r"printf '#!/bin/sh\nkill -TERM $PPID $$\n' > clang; chmod +x clang").has(0, &[]);
    for (command, code) in [("check", 130), ("profile", 2)] {
        let said = sandbox.shell(&format!("ATOMFIX_LLVM_BIN=$PWD atomfix {command} ./app")).has(code, &["interrupted"]);
        assert!(!said.err.contains("clang"), "{}", said.err);
    }
}

#[test]
fn the_runtime_is_not_linked_as_raw_data() {
    let sandbox = Sandbox::new();
    sandbox.write("app.c", LOST_UPDATE);
    let link = "atomfix cc -pthread -Wl,-z,noexecstack,--format=binary,app.c,--format=default app.o -o app";
    sandbox.shell(&format!("atomfix cc -g -c app.c; {link}; atomfix check ./app --until-failure")).has(1, &["failure: assert"]);
}

#[test]
fn libclang_is_found_behind_the_links_of_ccache() {
    let links = r#"mkdir links; ln -s "$(command -v ccache)" links/clang-22; export PATH=$PWD/links:$PATH CCACHE_DIR=$PWD/cache"#;
    Sandbox::new().shell(&format!("{links}; atomfix doctor -v | grep libclang")).has(0, &["clang version 22"]);
}

#[test]
fn options_that_only_tune_link_time_optimization_go_with_it() {
    let sandbox = Sandbox::new();
    sandbox.write("app.cpp", "struct Shape { virtual int sides() { return 0; } }; int main() { return (new Shape)->sides(); }");
    for options in ["-fwhole-program-vtables", "-fvirtual-function-elimination", "-Wl,-plugin-opt,cache-dir=c,-z,now,--plugin-opt=O2"] {
        sandbox.shell(&format!("atomfix c++ -O2 -flto {options} app.cpp -o app; ./app")).good();
    }
    sandbox.shell("readelf -d app").has(0, &["NOW"]);
}
