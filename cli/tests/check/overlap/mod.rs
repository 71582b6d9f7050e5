//! Overlapped calls: `test --overlap` finds bugs with tests that use one thread, and `profile` with `harden` repairs them.
//!
//! The modules named `whole` are long tests. `inference/tests/overlap` tests their rules on traces, without a compiler.

mod contract;
mod first_use;
mod guards;
mod outputs;
mod patches;
mod repairs;
mod resumed;
mod runners;
mod siblings;
mod stalls;
mod witnesses;
mod workers;

use super::sandbox::Sandbox;

const BUILD: &str = "cc=cc; if test -e lib.cpp; then cc=c++; fi; mkdir -p build dist
atomfix $cc -g -O2 -pthread -fPIC -shared $FLAGS lib.c* -o build/libpart.so
atomfix $cc -g -O2 -pthread $PWD/test.c* -o build/test -Lbuild -lpart -Wl,-rpath,$PWD/build";
const PROFILE: &str = "atomfix profile --project build --seed 1 -- build/test";
const HARDEN: &str = "atomfix harden build/libpart.so -o dist/libpart.so";
const OVERLAP: &str = "atomfix test --overlap build/test --timeout 200";

fn copied(files: &str) -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.shell(&format!("cp '{}'/tests/overlap/{files} .", env!("CARGO_MANIFEST_DIR"))).has(0, &[]);
    sandbox
}

fn library(name: &str, flags: &str) -> Sandbox {
    let sandbox = copied(&format!("{name}/*"));
    sandbox.shell(&format!("FLAGS={flags}; {BUILD}")).has(0, &[]);
    sandbox
}

fn written(library: &str, test: &str) -> Sandbox {
    let sandbox = Sandbox::new();
    let headers = ["locale", "pthread", "stdio", "stdlib", "string"].map(|name| format!("#include <{name}.h>\n")).concat();
    sandbox.write("lib.c", format!("{headers}{library}\n"));
    sandbox.write("test.c", format!("{headers}{test}\n"));
    sandbox.shell(&format!("FLAGS=; {BUILD}")).has(0, &[]);
    sandbox
}

const GUARD: &str = "1 precaution, ";

/// The witness and its lock have these classes. The lock has this mechanism, and the bug stays away under load while it is on.
fn is_locked(name: &str, [witness, lock]: [&str; 2], function: &str, mechanism: &str) {
    let sandbox = library(name, "");
    sandbox.shell(PROFILE).has(0, &[&format!("  {witness}: "), &format!("{function} (")]);
    sandbox.shell(HARDEN).has(0, &[&format!("1 {lock}, "), mechanism]);
    let compiler = if sandbox.path("lib.cpp").exists() { "c++" } else { "cc" };
    sandbox
        .shell(&format!(
            "atomfix {compiler} -O2 -pthread load.c* -o load -Lbuild -lpart; ATOMFIX_OPTIONS=max_overhead=none LD_LIBRARY_PATH=dist ./load"
        ))
        .has(0, &[]);
}

const ACCESSORS: &str = "static pthread_mutex_t m; static int total;
int get(void) { pthread_mutex_lock(&m); int n = total; pthread_mutex_unlock(&m); return n; }
static void set(int n) { pthread_mutex_lock(&m); total = n; pthread_mutex_unlock(&m); }
void add(void) { set(get() + 1); }
int job(void) { pthread_mutex_lock(&m); int busy = total++; pthread_mutex_unlock(&m); pthread_mutex_lock(&m); total--; pthread_mutex_unlock(&m); return busy; }";

const BOX: &str = "struct box { pthread_mutex_t m; int *item, uses; };
struct box *make(void) { struct box *b = calloc(1, sizeof *b); b->item = calloc(1, 4); return b; }
void drop(struct box *b) { free(b->item), free(b); }
void clear(struct box *b) { pthread_mutex_lock(&b->m); free(b->item), b->item = 0; pthread_mutex_unlock(&b->m); }
int peek(struct box *b) { return b->item ? *b->item : 0; }
int count(struct box *b) { return ++b->uses; }
int use(struct box *b) { pthread_mutex_lock(&b->m); int n = count(b); pthread_mutex_unlock(&b->m); return n; }
long table[256];
int grind(long turns, struct box *b) { for (long i = 0; i < turns; i++) ((volatile long *)table)[i & 255]; return b ? peek(b) : 0; }";

fn with_boxes(test: &str) -> Sandbox {
    let declared = "void *make(void), drop(void *), clear(void *); int peek(void *), count(void *), use(void *), grind(long, void *);";
    written(BOX, &format!("{declared}\nint main(void) {{ void *b = make(); {test} drop(b); }}"))
}

const ECHO: &str = "static char digits[12];
int echo(int n) { sprintf(digits, \"%d\", n); return atoi(digits); }";
const COPIES: &str = "by a copy for each call";
