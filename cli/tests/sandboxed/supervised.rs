//! Where namespaces are refused, programs find their changes as usual, and the machine gets none of them.

use super::{Place, Who};

/// Each line uses files in another way. `app` is run so that there is something to profile.
const SCRIPT: &str = r#"exec 2>&1; PATH=/usr/bin:/bin; ./app id >/dev/null; cd tree
echo more >>old; cat old link folder/../old; ls -l old | cut -c1-10
mkdir -p new/deep; cd new/deep; pwd -P | tail -c 14; cat ../../older; echo made >file; readlink /proc/self/cwd | tail -c 14; cd ../..
cp /bin/echo new/say; new/say a program; printf '#!/bin/sh\necho a script\n' >new/run; chmod +x new/run; new/run
rmdir folder; rm empty; mkdir old; rm older; cat older; ln old twin; echo both >>twin; cat old
mv folder moved; ls folder; cat moved/inner; ln -s moved/inner inward; echo through >inward; cat moved/inner
chmod 600 spare; touch -d 2001-02-03 spare; stat -c '%a %y' spare | cut -c1-14; truncate -s 2 spare; cat spare; echo
rm -r nested; mkdir nested; ls -A nested; mv new/deep/file empty/; cp -r empty again; mv again/file old; cat old link
mkfifo pipe; echo piped >pipe & cat pipe; wait; rm pipe; echo aside >/dev/stdout
find . -printf '%p %y\n' | sort
"#;
const TREE: &str = "rm -rf tree; mkdir -p tree/folder tree/empty tree/nested/a/b; ln -s old tree/link
    for name in old older spare folder/inner nested/a/b/c; do echo $name >tree/$name; done";

#[test]
fn a_script_sees_what_a_plain_run_sees_and_changes_nothing() {
    for who in [Who::Refused, Who::OrdinaryRefused] {
        let place = Place::with(who, "uses.c");
        place.folder.write("script", SCRIPT);
        let plain = place.shell(&format!("{TREE}; sh script | cat; {TREE}")).has(0, &["a program", "a script", "piped", "through"]).out;
        let before = place.listing("tree");
        // A command that fails gets no real run.
        let profile = "atomfix profile ./app --swap --runs 1 -- sh -c 'sh script; false' 2>log | grep -v ^seed";
        assert_eq!(place.shell(profile).has(0, &[]).out, plain, "{who:?}");
        assert_eq!(place.listing("tree"), before, "{who:?}");
    }
}

#[test]
fn no_way_to_an_older_file_or_to_another_process_changes_it() {
    let place = Place::with(Who::Refused, "uses.c");
    let script = "echo kept >file; chmod 644 file; stat -c %Y file >time; sleep 100 & other=$!
        atomfix check ./app --strategy random --max-schedules 3 -- sneaks $other; kill $other
        cat file; stat -c %a file; stat -c %Y file | cmp time";
    place.shell(script).has(0, &["kept\n644\n"]);
}

#[test]
fn the_timer_that_watches_prebuilt_code_interrupts_no_call() {
    let place = Place::new(Who::Refused);
    let source = "#include <stdlib.h>\n#include <sys/stat.h>\n#include <unistd.h>
        void work(void) {
          mkdir(\"new\", 0700);
          for (int n = 0; n < 1000; n++) { for (volatile int i = 0; i < 20000; i++); if (access(\"new\", F_OK)) abort(); } }";
    place.folder.write("work.c", source);
    let main = "#include <pthread.h>\nvoid work(void); static int runs; static void *run(void *p) { return work(), runs++, p; }
        int main(void) { pthread_t thread; pthread_create(&thread, 0, run, 0); work(); return pthread_join(thread, 0); }";
    place.folder.write("main.c", main);
    let script = "cc -shared -fPIC work.c -o libwork.so; atomfix cc -g -pthread main.c ./libwork.so -o app
                  atomfix check ./app --strategy random --max-schedules 3";
    place.shell(script).has(0, &["no failure found"]);
}

#[test]
fn what_cannot_be_confined_is_not_run() {
    let place = Place::with(Who::Refused, "uses.c");
    place.shell("atomfix doctor").has(0, &["sandbox: without namespaces", "namespaces are refused", "--security-opt"]);
    place.shell("atomfix test ./app -- objects $$").has(4, &["INCONCLUSIVE", "it needs an IPC object with a key or a name"]);
    let why = ["there is no sandbox", "Landlock is not available", "--no-sandbox"];
    for command in ["check ./app", "profile ./app", "fix ./app -o hard"] {
        place.shell(&format!("LANDLOCK=no ./refuse atomfix {command} -- writes 2>&1 || test ! -e runs")).has(0, &why);
    }
    place.shell("LANDLOCK=no ./refuse atomfix test ./app -- writes 2>&1").has(4, &why);
    assert!(!place.folder.path("runs").exists());
    place.shell("LANDLOCK=no ./refuse atomfix check ./app --no-sandbox -- writes; test -e runs").has(0, &["no failure found"]);
}
