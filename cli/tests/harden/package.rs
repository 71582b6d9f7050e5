//! `export` and `harden --project`, with the recipes of `docs/packages.md`. The project is in `package/`.

use std::fs;
use std::path::Path;

use crate::harden::harm::script;
use crate::sandbox::run;

/// `cmake_build FOLDER` builds a copy of the sources there and installs it into its `root`. `is_hardened` checks what lies in `root`.
const PRELUDE: &str = r#"
atomfix() { "$ATOMFIX" "$@"; }
mkdir -p bin && ln -sf "$ATOMFIX" bin/atomfix-cc && export CC="$PWD/bin/atomfix-cc"
cmake_build() (
  mkdir -p "$1" && cp -rn sources/. "$1" && cd "$1"
  CFLAGS="-g -O2 -pthread -ffile-prefix-map=$PWD=. $MORE" cmake -S . -B build -G Ninja -DCMAKE_INSTALL_PREFIX=/usr >&2
  cmake --build build >&2 && DESTDIR=$PWD/root cmake --install build >&2
)
is_hardened() {
  atomfix doctor root/usr/lib/libseats.so | grep -q hardened
  readelf -d root/usr/lib/libseats.so | grep -q 'path: \[/opt/seats\]'
  test "$(LD_LIBRARY_PATH=root/usr/lib root/usr/bin/tool)" = "1 free"
}
"#;

fn copy(from: &Path, to: &Path) {
    fs::create_dir_all(to).expect("a folder");
    for entry in fs::read_dir(from).expect("a folder").map(|entry| entry.expect("an entry")) {
        fs::copy(entry.path(), to.join(entry.file_name())).expect("a copy");
    }
}

fn copy_sources(folder: &Path) {
    copy(&Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/harden/package"), &folder.join("sources"));
}

/// A folder with the sources and an export of them, whose build is gone.
fn exported() -> tempfile::TempDir {
    const EXPORT: &str = "cmake_build first
atomfix profile --project first/build --seed 1 -- first/build/booking
atomfix export first/build -o hardening
rm -r first";
    let shared = crate::fixture::shared("package", |folder| {
        copy_sources(folder);
        let said = script(folder, &format!("{PRELUDE}{EXPORT}\n! grep -rF \"$PWD\" hardening"));
        assert!(!said.contains("same path"), "{said}");
    });
    let folder = crate::fixture::folder();
    copy_sources(folder.path());
    script(folder.path(), &format!("cp -r '{}/hardening' .", shared.display()));
    folder
}

#[test]
fn two_builds_in_other_folders_give_the_same_files_and_keep_modes_and_links() {
    let text = r#"for folder in one a-longer-name; do
  cmake_build $folder
  (cd $folder; chmod 640 root/usr/lib/libseats.so; ln root/usr/lib/libseats.so root/usr/lib/other.so; cp /bin/true root/usr/bin
   cp root/usr/lib/libseats.so root/usr/lib/more.so
   atomfix harden --project build --profile ../hardening --require-unchanged root; is_hardened)
done
cd one
diff -r root ../a-longer-name/root
test "$(stat -c %a:%h root/usr/lib/libseats.so)" = 640:2
cmp root/usr/lib/libseats.so root/usr/lib/more.so
atomfix harden --project build --profile ../hardening root
diff -r root ../a-longer-name/root"#;
    let said = script(exported().path(), &format!("{PRELUDE}{text}"));
    for line in
        ["usr/lib/libseats.so: 1 repair", "links it: usr/lib/libarchive.a", "`atomfix cc`: usr/bin/true", "before: usr/lib/libseats.so"]
    {
        assert!(said.contains(line), "{said}");
    }
}

/// Never write `golden/export-1` again.
#[test]
fn an_export_of_version_1_still_gives_its_repair() {
    let (folder, golden) = (crate::fixture::folder(), concat!(env!("CARGO_MANIFEST_DIR"), "/tests/harden/golden/export-1"));
    copy_sources(folder.path());
    let text =
        format!("cmake_build one; cd one; atomfix harden --project build --profile '{golden}' --require-unchanged root; is_hardened");
    assert!(script(folder.path(), &format!("{PRELUDE}{text}")).contains("usr/lib/libseats.so: 1 repair"));
}

#[test]
fn another_path_in_the_debug_information_loses_no_repair() {
    let text = "MORE=-fdebug-prefix-map=$PWD/one=/usr/src/seats-1.0-2 cmake_build one; cd one
atomfix harden --project build --profile ../hardening --require-unchanged root; is_hardened";
    assert!(script(exported().path(), &format!("{PRELUDE}{text}")).contains("usr/lib/libseats.so: 1 repair"));
}

#[test]
fn read_only_files_keep_their_mode() {
    let text = r#"cmake_build one; cd one; chmod 555 root/usr/lib/libseats.so root/usr/bin/tool
[ "$(id -u)" != 0 ] || as_user="setpriv --bounding-set -dac_override --inh-caps -dac_override"
$as_user "$ATOMFIX" harden --project build --profile ../hardening root >&2; is_hardened
stat -c %a root/usr/lib/libseats.so root/usr/bin/tool"#;
    assert_eq!(script(exported().path(), &format!("{PRELUDE}{text}")), "555\n555\n");
}

#[test]
fn files_that_cannot_be_covered_are_named_and_block_no_other() {
    let text = r#"cmake_build one; cd one; echo 'int main(void) { return 0; }' >empty.c
atomfix cc -static empty.c -o build/rescue; cp build/rescue root/usr/bin
atomfix cc -fPIC -c empty.c; gcc -shared empty.o -o build/module.so
atomfix profile --project build --seed 1 -- build/booking 2>&1
atomfix harden --project build root; is_hardened; root/usr/bin/rescue; ! grep -qF "$PWD" root/usr/bin/rescue"#;
    let folder = crate::fixture::folder();
    copy_sources(folder.path());
    let said = script(folder.path(), &format!("{PRELUDE}{text}"));
    for line in ["module.so: not recorded", "build/rescue: not recorded", "linked with -static: usr/bin/rescue"] {
        assert!(said.contains(line), "{said}");
    }
}

#[test]
fn an_edit_names_what_lost_its_protection_and_can_fail_without_a_change() {
    let folder = exported();
    let edit = "sed -i 's/seats--/seats -= 2/' sources/seats.c; cmake_build one; cd one; cp -a root before\n";
    script(folder.path(), &format!("{PRELUDE}{edit}"));
    let (one, harden) = (folder.path().join("one"), r#""$ATOMFIX" harden --project build --profile ../hardening root"#);
    run(&one, &format!("{harden} --require-unchanged")).refused("libseats.so: changed code has lost its protection: take (seats.c)");
    run(&one, harden)
        .has(2, &["libseats.so: it has changed, and would lose these repairs", "in ../hardening/libseats.so.atomfix/constraints.toml"]);
    script(&one, "diff -r root before; rm ../hardening/libseats.so.atomfix/constraints.toml");
    run(&one, harden).has(0, &["changed, and no longer protected: take (seats.c)"]);
}

#[test]
fn a_tests_own_copy_of_a_function_is_no_edit() {
    let text = r#"mkdir -p build root src tests
echo 'static long hits; static void add(void) { hits++; } void hit(void) { add(); }' > src/hits.c
cat > tests/hits.c <<'C'
#include "../src/hits.c"
#include <pthread.h>
static void *work(void *no) { return add(), no; }
int main(void) { pthread_t t; pthread_create(&t, 0, work, 0), add(), pthread_join(t, 0); }
C
echo 'int one(void) { return 1; }' > src/one.c; echo 'int one(void); int main(void) { return !one(); }' > tests/one.c
"$ATOMFIX" cc -g -O2 -fPIC -shared src/hits.c src/one.c -o build/libhits.so
"$ATOMFIX" cc -g -O2 -pthread tests/hits.c -o build/hits
"$ATOMFIX" cc -g -O2 tests/one.c -Lbuild -lhits -Wl,-rpath,"$PWD/build" -o build/one
"$ATOMFIX" profile --project build --seed 1 -- sh -c 'build/hits && build/one'
cp build/libhits.so build/hits root
"$ATOMFIX" harden --project build --require-unchanged root"#;
    let said = script(crate::fixture::folder().path(), text);
    assert!(said.contains("libhits.so: ") && !said.contains("no longer protected"), "{said}");
}

#[test]
fn wrong_folders_are_refused_and_keep_their_files() {
    let folder = exported();
    script(
        folder.path(),
        &format!("{PRELUDE}cmake_build one; mkdir one/empty; cp -r hardening later; echo 'atomfix export 2' > later/export"),
    );
    let one = folder.path().join("one");
    for (arguments, words) in [
        ("harden --project build root", "nothing in this folder has been profiled"),
        ("harden --project build --profile ../hardening .", "this folder has the build itself"),
        ("harden --project build --profile ../hardening empty", "it has no program or shared library of build"),
        ("harden --project empty root", "has no program or library that was built"),
        ("harden --project build --profile ../later root", "a later atomfix wrote this export"),
        ("harden --project build --profile build root", "takes one export"),
        ("export build -o root", "already exists, and is no export"),
    ] {
        run(&one, &format!(r#""$ATOMFIX" {arguments}"#)).refused(words);
    }
    script(&one, "test -x root/usr/bin/tool; test -x build/tool");
}

#[test]
fn meson_installs_hardened() {
    let text = r#"cd sources
meson setup build --prefix=/usr --libdir=lib --buildtype=debugoptimized && ninja -C build
atomfix profile --project build --seed 1 -- meson test -C build --no-rebuild
meson install -C build --destdir "$PWD/root"
atomfix harden --project build root
is_hardened"#;
    let folder = crate::fixture::folder();
    copy_sources(folder.path());
    assert!(script(folder.path(), &format!("{PRELUDE}{text}")).contains("usr/lib/libseats.so: 1 repair"));
}

#[test]
fn autotools_install_hardened_though_libtool_links_again() {
    let text = r#"cd sources
autoreconf -i && mkdir build && cd build
../configure --prefix=/usr && make && make check TESTS=
atomfix profile --project . --seed 1 -- make check
make install-strip DESTDIR="$PWD/root"
atomfix harden --project . root
is_hardened
! readelf -S root/usr/lib/libseats.so | grep -E 'symtab|atombc'"#;
    let folder = crate::fixture::folder();
    copy_sources(folder.path());
    assert!(script(folder.path(), &format!("{PRELUDE}{text}")).contains("usr/lib/libseats.so: 1 repair"));
}

#[test]
fn the_page_leads_with_a_failure_that_test_found_and_says_when_it_is_repaired() {
    let folder = crate::fixture::folder();
    copy_sources(folder.path());
    let text = r#"cd sources
"$ATOMFIX" cc -g -O2 -pthread seats.c test.c -o app
! "$ATOMFIX" test ./app
"$ATOMFIX" report ./app -o ../before.html
"$ATOMFIX" profile ./app --seed 1 -- 'an argument'
"$ATOMFIX" harden ./app -o app.hard > said
"$ATOMFIX" report ./app.hard -o ../after.html
grep Next: said"#;
    assert!(script(folder.path(), text).ends_with("Next: atomfix check app.hard --timeout 60 -- 'an argument'\n"));
    let page = |name: &str| fs::read_to_string(folder.path().join(name)).expect("a page");
    let (before, after) = (page("before.html"), page("after.html"));
    assert!(before.contains(">0 of 1<") && before.contains(">Open<") && before.contains("Assertion `free_seats() == 0"), "{before}");
    assert!(after.contains(">1 of 1<") && after.contains(">Repaired<") && after.contains("a test fails when it is interleaved"), "{after}");
}

#[test]
fn a_failure_that_only_the_original_shows_is_neither_open_nor_repaired() {
    let folder = crate::fixture::folder();
    copy_sources(folder.path());
    let text = r#"cd sources
"$ATOMFIX" cc -g -O2 -pthread seats.c test.c -o app
"$ATOMFIX" profile ./app --seed 1 --no-experiments
"$ATOMFIX" harden ./app -o app.hard
"$ATOMFIX" check ./app.hard --timeout 20
"$ATOMFIX" report ./app.hard -o ../page.html"#;
    script(folder.path(), text);
    let page = fs::read_to_string(folder.path().join("page.html")).expect("a page");
    assert!(page.contains(">0 of 1<") && page.contains("1 more no longer found") && page.contains("precautions were on"), "{page}");
    assert!(!page.contains(">Open<"), "{page}");
}

#[test]
fn the_manuals_rules_build_the_same_debian_package_in_two_folders() {
    const CONTROL: &str =
        "Source: seats\nMaintainer: Nobody <nobody@example.org>\nBuild-Depends: debhelper-compat (= 13)\nRules-Requires-Root: no\n
Package: seats\nArchitecture: any\nDescription: a test\n";
    const CHANGELOG: &str =
        "seats (1) unstable; urgency=low\n\n  * A test.\n\n -- Nobody <nobody@example.org>  Thu, 01 Jan 2026 00:00:00 +0000\n";
    let text = r#"ln -s "$ATOMFIX" bin/atomfix; ln -s "$ATOMFIX" bin/atomfix-c++; export PATH=$PWD/bin:$PATH
rm sources/meson.build sources/configure.ac; chmod +x sources/debian/rules
mkdir first; cp -r sources first; cd first/sources
debian/rules build
atomfix profile --project build --seed 1 -- build/booking
atomfix export build -o ../../sources/debian/hardening
cd ../..; rm -r first
for folder in one a-longer-name; do mkdir $folder; cp -r sources $folder; (cd $folder/sources; dpkg-buildpackage -b -uc); done
for package in one/*.deb; do cmp $package a-longer-name/${package#one/}; done
dpkg -x one/seats_1_amd64.deb root
is_hardened"#;
    let (folder, manual) = (crate::fixture::folder(), include_str!("../../../docs/packages.md"));
    copy_sources(folder.path());
    let rules = manual.split_once("```make\n").and_then(|(_, rest)| rest.split_once("```")).expect("the rules").0;
    let debian = folder.path().join("sources/debian");
    fs::create_dir(&debian).expect("a folder");
    for (name, content) in [("rules", &*format!("#!/usr/bin/make -f\n{rules}")), ("control", CONTROL), ("changelog", CHANGELOG)] {
        fs::write(debian.join(name), content).expect("a file");
    }
    assert!(script(folder.path(), &format!("{PRELUDE}{text}")).contains("usr/lib/libseats.so: 1 repair"));
}
