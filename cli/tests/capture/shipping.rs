//! What leaves the build: stripped files hold nothing of ours, and a finished file loses no edit of the installed one.

use std::path::Path;

use capture::find::{edited_from, image};
use capture::installed::finish::{finish, is_own_archive};
use capture::installed::run_path;
use capture::{CaptureError, Hardened, Relink, open_any, relink};

use crate::capture::sandbox::{Sandbox, unchanged};

const FILES: &[(&str, &str)] = &[
    ("main.c", "#include <stdio.h>\nint one(void);\nint main(void) { printf(\"result %d\\n\", one()); return 0; }\n"),
    ("one.c", "static int count;\nint one(void) { int secret_local = ++count; return secret_local; }\n"),
    ("idle.c", "int idle(void) { return 1; }\n"),
];

/// Whether a file holds bitcode, a command, a name from the source or the build folder.
fn leaks(sandbox: &Sandbox, file: &str) -> bool {
    let content = sandbox.read(file);
    ["BC\u{fffd}\u{fffd}", "-cc1", "secret_local", sandbox.path("").to_str().expect("UTF-8").trim_end_matches('/')]
        .iter()
        .any(|text| content.contains(text))
}

/// Links `app` again as `hard`, with the run path of `installed`.
fn harden(sandbox: &Sandbox, installed: &str) -> Result<(), CaptureError> {
    let mut capture = open_any(&sandbox.path("app"))?;
    run_path::take_from(&mut capture.record, &sandbox.path(installed));
    let from = Hardened { original: sandbox.path("app"), original_hash: capture.build.clone(), plan: String::new(), certificate: None };
    relink(&capture, &Relink { hardened: Some(from), ..unchanged(&capture, &sandbox.path("hard")) })
}

fn finished(sandbox: &Sandbox, file: &str, like: &str) -> Result<(), CaptureError> {
    finish(&sandbox.path(file), &sandbox.path(like), &sandbox.path("shipped"))
}

#[track_caller]
fn check_edited(result: Result<(), CaptureError>, part: &str) {
    assert!(matches!(&result, Err(CaptureError::Edited { parts, .. }) if parts.iter().any(|found| found == part)), "{part}: {result:?}");
}

#[test]
fn every_strip_removes_all_that_was_added() {
    let sandbox = Sandbox::new(FILES);
    sandbox
        .shell("atomfix cc -g -fPIC -c one.c; ar rcs lib.a one.o; atomfix cc main.c lib.a -o app; atomfix cc -shared one.o -o lib.so")
        .good();
    for file in ["one.o", "lib.a", "app", "lib.so"] {
        assert!(leaks(&sandbox, file), "{file}");
        for strip in ["strip", "strip -g", "strip --strip-unneeded", "llvm-strip-22", "llvm-strip-22 -g", "llvm-strip-22 --strip-unneeded"]
        {
            sandbox.shell(&format!("cp {file} copy; {strip} copy; ! readelf -SW copy | grep -E 'atom|llvm(bc|cmd)'")).good();
            assert!(!leaks(&sandbox, "copy"), "{strip} {file}");
        }
    }
    let said = sandbox.shell("install -s app installed; ./installed; atomfix check ./installed").stderr;
    assert!(said.contains("installed: not linked with atomfix cc, or stripped") && said.contains("name the unstripped file"), "{said}");
}

#[test]
fn an_object_with_very_many_sections_is_stripped_too() {
    let source = r#"int one(void) { int secret_local = 1; return secret_local; }
__asm__(".macro one\n.pushsection .data.\\@\n.byte 1\n.popsection\n.endm\n.rept 66000\none\n.endr");"#;
    let sandbox = Sandbox::new(&[("many.c", source)]);
    assert_eq!(sandbox.shell("atomfix cc -g -c many.c; llvm-strip-22 -g many.o -o copy").good().stderr, "");
    assert_eq!([leaks(&sandbox, "many.o"), leaks(&sandbox, "copy")], [true, false]);
}

#[test]
fn a_link_that_strips_keeps_its_record_in_the_cache() {
    let sandbox = Sandbox::new(FILES);
    sandbox.shell("atomfix cc -g -c one.c idle.c; ar rcs lib.a one.o idle.o").good();
    for options in ["-s", "-Wl,-S", "-fuse-ld=lld -Wl,--strip-all"] {
        let said = sandbox.shell(&format!("atomfix cc main.c lib.a {options} -o first; mv first app; ./app; atomfix doctor app")).good();
        assert!(said.stdout.contains("app: built by atomfix, 2 units") && !leaks(&sandbox, "app"), "{options}: {}", said.stdout);
    }
    let hardened = "atomfix profile ./app --seed 1 --runs 2 --no-experiments; atomfix harden ./app -o hard; ./hard; atomfix doctor hard";
    assert!(sandbox.shell(hardened).good().stdout.contains("hard: hardened from") && !leaks(&sandbox, "hard"));
    let said = sandbox.shell("rm -r \"$XDG_CACHE_HOME\"; atomfix check ./app").stderr;
    assert!(said.contains("link again if the link has -s"), "{said}");
    let said = sandbox.shell("XDG_CACHE_HOME=/dev/null/cache atomfix cc main.c lib.a -s -o app; ./app").good().stderr;
    assert!(said.contains("needs a writable cache") && !leaks(&sandbox, "app"), "{said}");
}

#[test]
fn the_section_names_of_earlier_releases_are_read_also_beside_new_ones() {
    const OLD: &str =
        "old() { for name in .atombc .llvmcmd .atomfix.link .atomfix.objects; do objcopy --rename-section .debug$name=$name $1; done; }";
    let sandbox = Sandbox::new(FILES);
    let build = "atomfix cc -c one.c idle.c; old one.o; ar rcs lib.a one.o idle.o; atomfix cc main.c lib.a -o mixed
        objcopy -R .debug.atomfix.linked mixed app; old app; strip app; strip mixed -o stripped";
    sandbox.shell(&format!("{OLD}; {build}")).good();
    for program in ["app", "mixed"] {
        sandbox.check_round_trip(program, &["main.c", "one.c"]);
    }
    assert!(!leaks(&sandbox, "stripped"));
}

#[test]
fn a_finished_file_has_only_the_debug_information_that_the_user_asked_for() {
    for (options, is_kept) in [("", false), ("-g", true), ("-gline-tables-only", true)] {
        let sandbox = Sandbox::new(FILES);
        sandbox.shell(&format!("atomfix cc {options} -c \"$PWD/one.c\"; ar rcs lib.a one.o; atomfix cc main.c lib.a -o app")).good();
        harden(&sandbox, "app").expect("linked");
        assert!(is_own_archive(&sandbox.path("lib.a")) && is_own_archive(&sandbox.path("one.o")));
        for (file, like) in [("hard", "app"), ("app", "app"), ("lib.a", "lib.a"), ("one.o", "one.o")] {
            finished(&sandbox, file, like).expect("finished");
            let sections = sandbox.shell("readelf -SW shipped").good().stdout;
            assert!(sections.contains(".symtab") && !sections.contains(".debug."), "{sections}");
            assert_eq!([sections.contains(".debug_info"), leaks(&sandbox, "shipped")], [is_kept; 2], "{options} {file}");
        }
    }
}

#[test]
fn stripping_and_a_new_run_path_are_carried_over() {
    let sandbox = Sandbox::new(FILES);
    sandbox.cc("-g main.c one.c -Wl,-rpath,/build -o app").good();
    let view = |file: &str| {
        let lines = format!("readelf -dSW {file} | grep -oE '[.](symtab|comment|debug_info)|path: .*' | sort; ./{file}");
        sandbox.shell(&lines).good().stdout
    };
    for edit in ["strip", "strip -g", "strip -R .comment --strip-unneeded", "llvm-strip-22", "patchelf --set-rpath /a/much/longer/path"] {
        sandbox.shell(&format!("cp app installed; {edit} installed")).good();
        assert_eq!(image(&sandbox.path("installed")), image(&sandbox.path("app")), "{edit}");
        harden(&sandbox, "installed").and_then(|()| finished(&sandbox, "hard", "installed")).expect(edit);
        assert_eq!(view("shipped"), view("installed"), "{edit}");
    }
}

#[test]
fn any_other_edit_is_refused_in_the_installed_file_and_in_the_build() {
    let sandbox = Sandbox::new(FILES);
    sandbox.shell("atomfix cc -g -fPIC -c main.c one.c; atomfix cc -shared main.o one.o -o app; cp app linked").good();
    harden(&sandbox, "app").expect("linked");
    for (edit, part) in [
        ("patchelf --set-soname libother.so app", "soname"),
        ("patchelf --add-needed libm.so.6 app", "needed libraries"),
        ("sed -i 's/result %d/RESULT %d/' app", ".rodata"),
        ("objcopy --add-section .signature=main.c app", ".signature"),
        ("objcopy --strip-symbol count app", "symbol table"),
        ("cat main.c >>app", "data behind its last section"),
    ] {
        sandbox.shell(&format!("{edit}; cp app installed")).good();
        check_edited(harden(&sandbox, "app"), part);
        sandbox.shell("cp linked app").good();
        check_edited(finished(&sandbox, "hard", "installed"), part);
    }
}

#[test]
fn separate_debug_information_stays_valid() {
    let sandbox = Sandbox::new(FILES);
    sandbox.cc("-g main.c one.c -o app").good();
    sandbox.shell("objcopy --only-keep-debug app app.debug; objcopy -g --add-gnu-debuglink=app.debug app installed").good();
    harden(&sandbox, "app").expect("linked");
    for (file, like) in [("hard", "installed"), ("app.debug", "app.debug")] {
        check_edited(finished(&sandbox, file, like), "separate debug information");
    }
    finished(&sandbox, "installed", "installed").expect("nothing to do");
    sandbox.shell("cmp installed shipped").good();
}

#[test]
fn an_edited_and_stripped_file_is_still_known_as_the_builds() {
    for (options, edit, name) in [
        ("-Wl,--build-id", "sed -i 's/result %d/RESULT %d/'", "renamed"),
        ("-Wl,--build-id=none", "patchelf --add-needed libm.so.6", "renamed"),
        ("-Wl,--build-id=none", "sed -i 's/result %d/RESULT %d/'", "root/app"),
    ] {
        let sandbox = Sandbox::new(FILES);
        sandbox.shell(&format!("atomfix cc {options} main.c one.c -o app; install -Ds app {name}; {edit} {name}")).good();
        let files = [(sandbox.path("app"), image(&sandbox.path("app")))];
        let origin = |file: &Path| edited_from(&files, file, &image(file).expect("a program"));
        assert_eq!([origin(&sandbox.path(name)), origin("/bin/true".as_ref())], [Some(&*files[0].0), None], "{options} {edit}");
    }
}

#[test]
fn the_manuals_debian_rules_harden_before_stripping_and_also_without() {
    let rules = include_str!("../../../docs/packages.md").split("```make\n").nth(1).and_then(|rest| rest.split("```").next());
    let sandbox = Sandbox::new(&[
        ("debian/rules", &format!("#!/usr/bin/make -f\n{}", rules.expect("the rules"))),
        ("debian/control", "Source: one\nBuild-Depends: debhelper-compat (= 13)\n\nPackage: one\nArchitecture: any\n"),
        ("debian/changelog", "one (1) unstable; urgency=low\n\n  * A test.\n\n -- A <a@example.org>  Thu, 01 Jan 2026 00:00:00 +0000\n"),
    ]);
    for options in ["", "nostrip nocheck nodoc"] {
        let steps = format!("DEB_BUILD_OPTIONS='{options}' dh binary --no-act | sed -E '/dh_(strip|builddeb)( |$)/q'");
        let script =
            format!("chmod +x debian/rules; for rule in $({steps} | sed -n 's, *debian/rules ,,p'); do debian/rules -n $rule; done");
        assert!(sandbox.shell(&script).good().stdout.contains("atomfix harden --project"), "{options}");
    }
}
