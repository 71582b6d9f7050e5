//! Ordinary ways to build and ship a program: they work, or are refused with their cause.

use crate::sandbox::{LOST_UPDATE, Sandbox};

#[test]
fn a_stripped_hardened_program_holds_no_bitcode_and_no_build_path() {
    let sandbox = Sandbox::new();
    sandbox.write("other.c", "int formula(int private_input) { return private_input * 7919; }\n");
    sandbox.compile("app.c", LOST_UPDATE, &["other.c"]);
    sandbox.shell("atomfix profile ./app --runs 5; atomfix harden ./app -o hard; grep -q private_input hard").has(0, &[]);
    for strip in ["llvm-strip-22", "strip -g", "strip"] {
        sandbox.shell(&format!("{strip} hard -o shipped; ./shipped")).has(0, &[]);
        sandbox.shell(r#"grep -aoF -e private_input -e "$PWD" -e .atombc -e -cc1 shipped"#).has(1, &[]);
    }
    sandbox.shell("atomfix check ./shipped").has(2, &["a stripped hardened program"]);
    sandbox.shell("atomfix harden ./app -o shipped").has(0, &[]);
}
