//! No injected lock stalls a correct host: it ends at a callback where it can, and otherwise steps back.

use super::{HARDEN, PROFILE, library, written};
use crate::check::sandbox::Sandbox;

const COVERS: &str = "a repair covers the callback";
const LOAD: &str = "cc -O2 -pthread load.c -o load -Lbuild -lpart";
/// Each lane would get its own lock, for which nobody waits.
const ONE_LOCK: &str = "sed -i 's/needs-lock = false/needs-lock = true/' build/*.atomfix/witnesses.toml";

/// No thread of the load loses a hold, or waits until it can revoke one. Precautions do not pause, so that they show too.
fn never_stalls(sandbox: &Sandbox, arguments: &str) {
    sandbox.shell(LOAD).has(0, &[]);
    let said = sandbox.shell(&format!("ATOMFIX_OPTIONS=stats=1:max_overhead=none LD_LIBRARY_PATH=dist ./load {arguments}")).has(0, &[]);
    assert!(said.err.contains(", 0 events"), "{}", said.err);
}

#[test]
fn a_precaution_of_the_discipline_ends_at_a_callback() {
    let sandbox = library("board", "");
    let said = sandbox.shell(&format!("atomfix profile --project build --no-experiments -- build/test; {HARDEN} -v"));
    said.has(0, &["which is locked elsewhere", "(board_work_one)"]);
    never_stalls(&sandbox, "");
}

#[test]
fn a_lock_spans_a_callback_if_the_witness_fails_without_that() {
    let source = "static pthread_mutex_t m; static int *item;
void put(void) { pthread_mutex_lock(&m); item = calloc(1, 4); pthread_mutex_unlock(&m); }
void hide(void) { pthread_mutex_lock(&m); item = 0; pthread_mutex_unlock(&m); }
int show(void (*before)(void)) { if (!item) return 0; before(); return *item; }";
    let test = "void put(void), hide(void); int show(void (*)(void)); static void no(void) {} int main(void) { put(), show(no), hide(); }";
    let sandbox = written(source, test);
    sandbox.write("atomfix.toml", "[api]\n\"show|hide|put\" = \"concurrent\"\n");
    sandbox.shell(&format!("{PROFILE}; {HARDEN} -v")).has(0, &["(show): implicated", COVERS]);
}

#[test]
fn a_repair_that_has_to_span_a_callback_steps_back_however_the_host_waits_there() {
    let sandbox = library("lanes", "-DCARRIES");
    sandbox.write("atomfix.toml", "[api]\nlane_run = \"concurrent\"\n");
    sandbox.shell(&format!("{PROFILE}; {ONE_LOCK}; {HARDEN} -v; {LOAD}")).has(0, &["1 repair, always on", COVERS]);
    let ways = ["barrier", "condition", "spin", "pipe", "mutex", "timeout", "jump", "exit", "signal", "fork"];
    let run = "ATOMFIX_OPTIONS=stats=1:log=$way.log LD_LIBRARY_PATH=dist ./load $way || echo $way failed";
    let said = sandbox.shell(&format!("for way in {}; do ({run}) & done; wait", ways.join(" "))).has(0, &[]);
    assert_eq!(said.out, "");
    for way in ways {
        let log = sandbox.read(format!("{way}.log"));
        let number = |after: &str| log.split_once(after).and_then(|(_, rest)| rest.split(' ').next()?.parse::<u32>().ok());
        assert!(log.contains("keeps stalling other threads and steps back"), "{way}: {log}");
        assert!(number(" lock, ").is_some_and(|revoked| revoked < 50) && number("skipped=") > Some(200), "{way}: {log}");
    }
    let said = sandbox.shell("ATOMFIX_OPTIONS=log=events LD_LIBRARY_PATH=dist ./load pipe; cat events").has(0, &["lock0 keeps stalling"]);
    assert!(said.err.is_empty() && !said.out.contains("skipped="), "{said:?}");
}

#[test]
fn a_host_that_forbids_opening_files_survives_a_wait() {
    let library = "static long total; long add(long (*fetch)(void)) { long old = total; return total = old + fetch(); }";
    let sandbox = written(library, "long add(long (*)(void)); long one(void) { return 1; } int main(void) { return add(one) != 1; }");
    sandbox.write("atomfix.toml", "[api]\nadd = \"concurrent\"\n");
    let headers =
        ["linux/filter", "linux/seccomp", "pthread", "sys/prctl", "sys/syscall", "unistd"].map(|name| format!("#include <{name}.h>\n"));
    let host =
        "long add(long (*)(void)); static long slow(void) { return usleep(20000), 1; } static void *work(void *_) { return add(slow), _; }
int main(void) {
    struct sock_filter rules[] = {BPF_STMT(BPF_LD | BPF_W | BPF_ABS, 0), BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_openat, 0, 1),
                                  BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_KILL_PROCESS), BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)};
    if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) || prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &(struct sock_fprog){4, rules})) return 2;
    pthread_t other; pthread_create(&other, 0, work, 0), work(0), pthread_join(other, 0);
}";
    sandbox.write("load.c", headers.concat() + host);
    sandbox.shell(&format!("{PROFILE}; {HARDEN}")).has(0, &["1 repair, always on"]);
    sandbox.shell("cc -O2 -pthread load.c -o load -Lbuild -lpart; LD_LIBRARY_PATH=dist ./load").has(0, &[]);
}

mod whole {
    use super::*;

    #[test]
    fn neither_the_repair_of_a_peek_nor_its_sibling_spans_the_callbacks_after_it() {
        for flags in ["", "-DHELPER"] {
            let sandbox = library("board", flags);
            sandbox.shell(&format!("{PROFILE}; {HARDEN} -v")).has(0, &["(board_work): data race", "(board_work_one): data race"]);
            never_stalls(&sandbox, "");
        }
    }

    #[test]
    fn updates_on_both_sides_of_a_callback_are_locked_one_by_one() {
        let sandbox = library("lanes", "");
        sandbox.shell(&format!("{PROFILE}; {ONE_LOCK}")).has(0, &["  precaution: "]);
        sandbox.write("atomfix.toml", "[api]\nlane_run = \"concurrent\"\n");
        let said = sandbox.shell(HARDEN).has(0, &["1 repair, always on"]);
        assert!(!said.out.contains(COVERS), "{}", said.out);
        never_stalls(&sandbox, "barrier");
    }
}
