//! atomfix deletes and replaces only its own files, leaves none among the user's, and opens no file to more users.

use crate::check::sandbox::{LOST_UPDATE, Sandbox};

/// `build/app` with a profile.
fn profiled() -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.write("app.c", LOST_UPDATE);
    let build = "mkdir build; atomfix cc -g -O1 -pthread app.c -o build/app";
    sandbox.shell(&format!("{build}; atomfix profile --project build --seed 1 --runs 3 --no-experiments -- build/app")).good();
    sandbox
}

#[test]
fn a_second_export_replaces_its_own_files_and_no_others() {
    let script = "atomfix export build -o out; cp -r out first
        mkdir -p out/.git out/implicated out/lib/gone.so.atomfix/implicated
        touch out/.git/HEAD out/README out/implicated/README out/app.atomfix/notes
        cp -r build first out; ln -s ../build out/link; chmod 600 out/profile
        find out build | sort >before
        touch out/witnesses.toml out/lib/gone.so.atomfix/collisions out/lib/gone.so.atomfix/implicated/s0000000000000001-s0000000000000002
        atomfix export build -o out
        find out build | sort >after; grep -v ^out/lib before | diff - after
        cmp first/profile out/profile; test $(stat -c %a out/profile) = 600";
    profiled().shell(script).good();
}

/// `cp` gives each prepared file its attributes. This one kills atomfix at the second.
#[test]
fn a_killed_command_leaves_an_installed_tree_as_it_was_and_older_leftovers_go() {
    let sandbox = profiled();
    sandbox.write("cp", "#!/bin/sh\nmkdir once || kill -9 $PPID\nexec /bin/cp \"$@\"\n");
    let script = "mkdir -p root/.atomfix-notes; touch root/.atomfix-notes/new root/.atomfix-notes/mine
        for name in one two; do install -m 4755 build/app root/$name; done; cp -a root before; chmod +x cp
        PATH=$PWD:$PATH atomfix harden --project build root || test $? = 137
        test -d once; diff -r before root
        mkdir root/.atomfix-Ab12Cd; ln root/one root/.atomfix-Ab12Cd/old
        atomfix harden --project build root
        test \"$(cd root; find . | sort)\" = \"$(cd before; find . | sort)\"; test $(stat -c %a:%h root/one) = 4755:1";
    sandbox.shell(script).has(0, &["one: ", "two: "]);
}

#[test]
fn an_output_is_no_more_open_than_the_file_that_it_replaces_or_than_its_original() {
    let script = "umask 022; harden='atomfix harden build/app --no-experiments --json out.json -o'
        touch out.json hard; chmod 600 out.json; chmod 640 hard; $harden hard >&2; stat -c %a out.json hard
        rm out.json; chmod 700 build/app; $harden other >&2; stat -c %a out.json other";
    assert_eq!(profiled().shell(script).good().out, "600\n750\n644\n700\n");
}
