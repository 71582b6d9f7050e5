//! Patches that change which files a program is built from, and builds with precompiled headers.

use crate::check::sandbox::{Said, Sandbox};

const HEADER: &str = "#pragma once\n#include <pthread.h>\nstruct counter { pthread_mutex_t mutex; int count; };
void counter_init(struct counter *c);\nint counter_up(struct counter *c);\n";
const SOURCE: &str = "#include \"counter.h\"
void counter_init(struct counter *c) { c->count = 0; pthread_mutex_init(&c->mutex, 0); }
int counter_up(struct counter *c) {
  pthread_mutex_lock(&c->mutex);
  int seen = c->count + 1;
  pthread_mutex_unlock(&c->mutex); // gap
  pthread_mutex_lock(&c->mutex); // gap
  c->count = seen;
  pthread_mutex_unlock(&c->mutex);
  return seen;
}\n";
const TEST: &str = "#include \"counter.h\"\nstatic struct counter c;
static void *work(void *unused) { counter_up(&c); return unused; }
int main(void) {
  pthread_t thread;
  counter_init(&c);
  pthread_create(&thread, 0, work, 0);
  work(0);
  pthread_join(thread, 0);
  return counter_up(&c) != 3;
}\n";
/// Through a symbolic link, and with a folder that does not exist yet.
const BUILD: &str = "ln -s src link; atomfix cc -g -pthread -Ilink/include link/counter.c link/main.c -o app";

fn built(command: &str) -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.shell("mkdir src").has(0, &[]);
    for (name, text) in [("src/counter.h", HEADER), ("src/counter.c", SOURCE), ("src/main.c", TEST)] {
        sandbox.write(name, text);
    }
    sandbox.shell(command).has(0, &[]);
    sandbox
}

/// Tries the right fix with more `edits`.
fn tried(sandbox: &Sandbox, edits: &str) -> Said {
    let copy = format!("rm -rf new; cp -r src new; (cd new; sed -i /gap/d counter.c; {edits})");
    sandbox.shell(&format!("{copy}; (diff -ruN src new || true) | atomfix fix ./app --try /dev/stdin"))
}

#[test]
fn a_header_is_found_only_where_the_patch_leaves_it() {
    let sandbox = built(BUILD);
    tried(&sandbox, "mkdir include; mv counter.h include").has(0, &[": verified"]);
    tried(&sandbox, "mv counter.h count.h").has(1, &["'counter.h' file not found"]);
}

#[test]
fn a_new_source_is_linked_if_the_program_needs_it() {
    let sandbox = built(BUILD);
    let step = "sed -i 's/+ 1/+ step()/; 1a int step(void);' counter.c; echo 'int step(void) { return 1; }' > step.c";
    tried(&sandbox, &format!("{step}; cat main.c step.c > test.c; echo Fixed > NEWS")).has(0, &[": verified", "src/test.c", "src/NEWS"]);
    tried(&sandbox, &format!("{step}; cp step.c other.c")).has(2, &["step.c, which define the same symbol"]);
    tried(&sandbox, "mv counter.c count.c").has(0, &[": verified"]);
    tried(&sandbox, "rm counter.c").has(1, &["does not link"]);
}

#[test]
fn an_edit_of_a_source_that_is_newer_than_the_program_is_not_left_out() {
    tried(&built(&format!("{BUILD}; touch -d tomorrow src/main.c")), "echo >> main.c").has(2, &["main.c: missing, or newer"]);
}

#[test]
fn a_piped_diff_has_the_size_limit_of_a_file() {
    built(BUILD).shell("head -c 17M /dev/zero | atomfix fix ./app --try /dev/stdin").has(2, &["limit of 16 MiB"]);
}

#[test]
fn a_precompiled_header_is_read_as_text() {
    for (file, flags) in [("src/all.h.gch", "-include src/all.h"), ("ä.pch", "-include-pch ä.pch"), ("unused.pch", "-Isrc -include all.h")]
    {
        let sandbox = built(&format!(
            "sed -i /include/d src/counter.h; echo '#include <pthread.h>' > src/all.h; mkdir build
            atomfix cc -O1 -pthread -x c-header src/all.h -o {file}; atomfix cc -O1 -pthread {flags} -shared -fPIE src/counter.c -o build/libcounter.so
            atomfix cc -O1 -pthread {flags} src/*.c -o app"
        ));
        tried(&sandbox, "echo '#define ONE 1' >> all.h; sed -i 's/+ 1/+ ONE/' counter.c").has(0, &[": verified"]);
        sandbox.shell("atomfix api build --max-scenarios 10").has(1, &["counter_up"]);
    }
}
