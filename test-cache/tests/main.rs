//! A cached call gives what the tool would give now.

use std::process::Command;

/// `build` compiles and links through the cache, and prints the program's status and whether clang ran. The linker's random build ID
/// tells that.
const PRELUDE: &str = r#"
export ATOMFIX_TEST_CACHE=$PWD/cache
mkdir first second; touch seen
echo '#define N 1' > second/n.h
printf '#include <n.h>\nint main(void) { return N; }\n' > a.c
build() {
    rm -f app; "$CACHE" /usr/bin/clang-22 -Ifirst -idirafter second -Wl,--build-id=uuid a.c "$@" -o app || { echo failed; return; }
    ./app || printf '%s ' $?
    if grep -qx "$(cksum app)" seen; then echo cached; else echo ran; cksum app >> seen; fi
}
"#;

#[track_caller]
fn check(script: &str, expected: &str) {
    let folder = tempfile::tempdir().expect("a folder");
    let mut shell = Command::new("timeout");
    shell.args(["120", "sh", "-ec", &format!("{PRELUDE}{script}")]).env("CACHE", env!("CARGO_BIN_EXE_atomfix-test-cache"));
    let output = shell.current_dir(&folder).output().expect("timeout is installed");
    assert!(output.status.success(), "{output:?}");
    assert_eq!(Vec::from_iter(String::from_utf8_lossy(&output.stdout).lines()).join(", "), expected, "{output:?}");
}

#[test]
fn a_header_counts_by_its_content_and_by_where_it_is_found() {
    check(
        "build; touch second/n.h; build; sed -i s/1/2/ second/n.h; build
         echo '#define N 3' > first/n.h; build; mv first third; mkdir first; build; export CPATH=third; build",
        "1 ran, 1 cached, 2 ran, 3 ran, 2 cached, 3 ran",
    );
}

#[test]
fn a_file_that_the_assembler_embeds_counts() {
    check(
        r#"printf '%s\n' '__asm__(".data; n: .incbin \"n\"; .text"); extern char n; int main(void) { return n - 48; }' > a.c
           printf 1 > n; build; build; printf 2 > n; build"#,
        "1 ran, 1 cached, 2 ran",
    );
}

#[test]
fn a_library_that_the_linker_finds_counts() {
    check(
        "echo 'extern int N;' > second/n.h
         for n in 4 5 4; do echo \"int N = $n;\" | clang-22 -c -xc - -o libn.a; build -L. -ln; done; rm libn.a; build -L. -ln",
        "4 ran, 5 ran, 4 cached, failed",
    );
}

#[test]
fn the_name_of_a_temporary_folder_counts_only_if_the_result_has_it() {
    check(
        "for g in -g0 -g; do for t in .tmpaaaaaa .tmpbbbbbb; do mkdir -p $t; echo 'int b;' > $t/b.c; build $g $PWD/$t/b.c; done; done",
        "1 ran, 1 cached, 1 ran, 1 ran",
    );
}

#[test]
fn the_tool_and_its_standard_input_count() {
    check(
        r#"printf 'a\nb\n' > in; for tool in cat tac; do cp /usr/bin/$tool tool; "$CACHE" ./tool < in; done
           for line in c d; do echo $line > in; "$CACHE" ./tool < in; echo $line | "$CACHE" ./tool; done"#,
        "a, b, b, a, c, c, d, d",
    );
}

#[test]
fn a_damaged_run_is_made_again_and_old_ones_make_room() {
    check(
        "build; run=$(echo cache/*/*); old=${run%/*}/old; echo >> $run; truncate -s 1G $old; touch -d yesterday $old
         build; build; test ! -e $old",
        "1 ran, 1 ran, 1 cached",
    );
}

#[test]
fn a_file_that_the_call_made_is_no_input_under_another_name() {
    check(r#"for n in 1 2; do "$CACHE" /bin/sh -c 'echo $$ > out; cat $PWD/out'; rm out; done | uniq | wc -l"#, "1");
}
