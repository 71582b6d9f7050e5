//! Tests of `arguments`.

use super::*;

fn of(line: &str) -> Additions {
    additions(&line.split_whitespace().map(OsString::from).collect::<Vec<_>>())
}

#[test]
fn assembly_and_bitcode_outputs_and_questions_are_left_alone() {
    for line in [
        "-S a.c",
        "-emit-llvm -c a.c",
        "-c a.c -S",
        "-Xclang -emit-llvm -c a.c",
        "-cc1 -emit-obj a.c",
        "-print-prog-name=ld",
        "--print-search-dirs",
    ] {
        assert_eq!(of(line), Additions { stage: Stage::Neither, ..Additions::default() }, "{line}");
    }
}

#[test]
fn a_value_is_not_an_option() {
    for line in ["-c a.c -o -S", "-Xlinker -S a.c", "-c a.c -D -S", "a.c -MF -S"] {
        assert!(of(line).before.contains(&"-fembed-bitcode=all"), "{line}");
    }
}

#[test]
fn line_tables_are_added_where_c_is_compiled_without_debug_information() {
    for (line, expected) in [
        ("-c a.c", true),
        ("-x c -", true),
        ("-xc++ -", true),
        ("a.o b.cpp", true),
        ("-- a.c", true),
        ("-c -g a.c", false),
        ("-c -ggdb3 a.c", false),
        ("-c -g0 a.c", false),
        ("-c a.s", false),
        ("-c a.S", false),
        ("-x assembler-with-cpp a.c", false),
        ("a.o -lm", false),
        ("-fno-integrated-as -c a.c", true),
        ("--gcc-toolchain=/x -c a.c", true),
    ] {
        assert_eq!(of(line).before.contains(&"-gline-tables-only"), expected, "{line}");
    }
}

#[test]
fn link_time_optimization_is_switched_off_with_a_note() {
    for line in ["-flto -c a.c", "-flto=thin a.c", "-fno-lto -flto=full a.o"] {
        let additions = of(line);
        assert_eq!(additions.after, ["-fno-lto"], "{line}");
        assert!(additions.note.is_some());
    }
    assert_eq!(of("-flto -fno-lto a.c").note, None);
}

#[test]
fn the_last_word_on_the_linker_counts() {
    assert_eq!(of("a.o").linker, Linker::Default);
    assert_eq!(of("-fuse-ld=gold -fuse-ld=lld a.o").linker, Linker::Named("lld".to_owned()));
    assert_eq!(of("--ld-path=/x/ld -fuse-ld=lld a.o").linker, Linker::Path("/x/ld".into()));
}

#[test]
fn what_a_call_makes_is_known() {
    let objects = |names: &[&str]| Stage::Objects(names.iter().map(PathBuf::from).collect());
    for (line, stage) in [
        ("-c a.c", objects(&["a.o"])),
        ("-c x/a.tar.c ../b.cpp c.s", objects(&["a.tar.o", "b.o"])),
        ("-x c -c - plain", objects(&["-.o", "plain.o"])),
        ("a.c -c -o b.o", objects(&["b.o"])),
        ("a.c -c -ob.o", objects(&["b.o"])),
        ("a.c -c --output=b.o", objects(&["b.o"])),
        ("a.c -E -c", Stage::Preprocessed(None)),
        ("a.c -E -P", Stage::Neither),
        ("a.c -E -M", Stage::Neither),
        ("-c a.c -fsyntax-only", Stage::Neither),
        ("a.c -o -c", Stage::Link),
        ("a.c -MD", Stage::Link),
    ] {
        assert_eq!(of(line).stage, stage, "{line}");
    }
}
