//! A relink has what the user's build had, or fails: also for the files that only the assembler, the back end or the linker reads.

use std::fs;

use capture::cache::Cache;
use capture::{CaptureError, open_any, relink_cached};

use super::sandbox::{Sandbox, unchanged};

const MODULE_LEVEL: &str = r#"#include <stdio.h>
__asm__(".section .rodata\nprice: .incbin \"data\"\n.byte 0\n.text");
extern const char price[];
int main(void) { puts(price); }
"#;

/// The name of the file is an argument of a macro.
const INLINE: &str = r#"#include <stdio.h>
extern const char price[];
int main(void) {
    __asm__(".macro embed name\n.INCBIN \"\\name\"\n.endm\n.pushsection .rodata\nprice: embed data\n.byte 0\n.popsection");
    puts(price);
}
"#;

const INCLUDED: &str = r#"#include <stdio.h>
__asm__(".section .rodata\nprice: .ascii \"tea \"\n.include \"data\"\n.byte 0\n.text");
extern const char price[];
int main(void) { puts(price); }
"#;

/// What `app` prints once all its units are compiled again, with a cache and from another working folder.
fn relinked(sandbox: &Sandbox) -> Result<String, CaptureError> {
    let capture = open_any(&sandbox.path("app"))?;
    relink_cached(&capture, &unchanged(&capture, &sandbox.path("again")), Some(&Cache::open(sandbox.path("units"))))?;
    Ok(sandbox.shell("./again").good().stdout)
}

#[test]
fn an_embedded_file_is_that_of_the_users_build() {
    for (source, build, [old, new]) in [
        (MODULE_LEVEL, "atomfix cc app.c -o app", ["tea 1", "tea 2"]),
        (INLINE, "atomfix cc -O2 -c app.c; rm -f app.a; ar rcs app.a app.o; atomfix cc app.a -o app", ["tea 1", "tea 2"]),
        (INCLUDED, "atomfix cc -g -c app.c; ld -r app.o -o all.o; atomfix cc all.o -o app", [".byte 49\n", ".byte 50\n"]),
    ] {
        let sandbox = Sandbox::new(&[("app.c", source), ("data", old)]);
        sandbox.shell(build).good();
        assert_eq!(relinked(&sandbox).expect("a relink"), "tea 1\n");
        sandbox.write("data", new);
        let error = relinked(&sandbox).expect_err("the file has changed").to_string();
        assert!(error.contains("a file that app.c embeds with `.incbin` or `.include` has changed"), "{error}");
        sandbox.shell(build).good();
        assert_eq!(relinked(&sandbox).expect("a relink"), "tea 2\n");
        fs::remove_file(sandbox.path("data")).expect("a file");
        let error = relinked(&sandbox).expect_err("the file is gone").to_string();
        assert!(error.contains("Could not find") && error.contains("'data'"), "{error}");
    }
}

#[test]
fn a_tree_with_an_embedded_file_may_move() {
    let sandbox = Sandbox::new(&[("old/app.c", MODULE_LEVEL), ("old/data", "tea")]);
    sandbox.shell("cd old; atomfix cc -g -c app.c; atomfix cc app.o -o app; cd ..; mv old new").good();
    sandbox.check_round_trip("new/app", &["app.c"]);
}

#[test]
fn a_list_that_the_back_end_reads_is_an_input_of_the_cached_object() {
    let count = "#include <stdio.h>\nint n;\nvoid __sanitizer_cov_trace_pc(void) { n++; }\nvoid step(void) {}
        int main(void) { step(); printf(\"%d\\n\", n); }\n";
    let sandbox = Sandbox::new(&[("app.c", count)]);
    for (list, printed) in [("src:*\nfun:step\n", "1\n"), ("src:*\nfun:step\nfun:main\n", "2\n")] {
        sandbox.write("list", list);
        sandbox
            .shell("atomfix cc -fsanitize-coverage=func,trace-pc -fsanitize-coverage-allowlist=list -c app.c; atomfix cc app.o -o app")
            .good();
        assert_eq!(relinked(&sandbox).expect("a relink"), printed);
    }
}

#[test]
fn a_version_script_is_an_input_of_the_link() {
    let sandbox = Sandbox::new(&[("lib.c", "int one(void) { return 1; }\n"), ("lib.map", "{ global: one; local: *; };\n")]);
    let (link, library) = ("-shared -fPIC lib.c -Wl,--version-script=lib.map -o lib.so", sandbox.path("lib.so"));
    sandbox.cc(link).good();
    let before = open_any(&library).expect("a library").build;
    sandbox.write("lib.map", "{ local: *; };\n");
    let error = open_any(&library).expect_err("the script has changed").to_string();
    assert!(error.ends_with("changed since the program was linked: lib.map"), "{error}");
    sandbox.cc(link).good();
    assert_ne!(open_any(&library).expect("a library").build, before);
}
