//! The collisions in the logs of hardened programs: `report` shows them, `harden` and `fix` repair them, and `[[ignore]]` declares one
//! deliberate. The logs are written here, with the keys of a plan.

use model::evidence::Evidence;
use model::plan::{Class, Plan};

use crate::check::sandbox::Sandbox;

/// `drain` and `refill` forget the mutex, and no test calls them.
const SHELF: &str = "#include <pthread.h>
static struct shelf { pthread_mutex_t mutex; long top, moves; } shelf = {PTHREAD_MUTEX_INITIALIZER};
static long visits;
#define LOCKED(code) pthread_mutex_lock(&shelf.mutex); code; pthread_mutex_unlock(&shelf.mutex)
void put(void) { LOCKED(shelf.top++; shelf.moves++); }
long top(void) { LOCKED(long own = shelf.top); return own; }
void swap(void) { LOCKED(shelf.top ^= 1; visits++); }
void drain(void) { shelf.top--; shelf.moves++; }
void refill(void) { shelf.top += 2; }
void visit(void) { visits++; }
";
const HOST: &str = "#include <pthread.h>
void put(void), drain(void), refill(void);
long top(void);
static void *work(void *unused) { for (int n = 0; n < 50000; n++) put(), refill(), drain(), drain(), drain(); return unused; }
int main(int count, char **words) {
    pthread_t other;
    if (count == 1) return put(), top() != 1;
    pthread_create(&other, 0, work, 0), work(0), pthread_join(other, 0);
    return top() != 0;
}";
const HARDEN: &str = "atomfix harden -v libshelf.so --no-experiments -o hard/libshelf.so";

/// `app ROUNDS`. Its update of `total` spans a callback, so the race gets only a precaution.
const COUNTER: &str = "#include <pthread.h>
#include <stdlib.h>
static long total, rounds;
static long after(long number) { return number + 1; }
long (*volatile step)(long) = after;
static void add(void) {
    long own = total;
    total = step(own);
}
static void *work(void *unused) { for (long n = 0; n < rounds; n++) add(); return unused; }
int main(int count, char **words) {
    pthread_t other;
    rounds = atol(words[1]);
    pthread_create(&other, 0, work, 0), work(0), pthread_join(other, 0);
    return count > 2 && total != 2 * rounds;
}";

fn plan(sandbox: &Sandbox, file: &str) -> Plan {
    driver::infer::plan_in(&sandbox.path(&format!("{file}.atomfix/plan.toml"))).expect("a plan")
}

/// The line for the first pair of a precaution in a function.
fn collision(plan: &Plan, function: &str) -> String {
    let mut pairs = plan.of_class(Class::Precaution).flat_map(|lock| lock.pairs.iter().map(move |pair| (lock, pair)));
    let (lock, pair) = pairs.find(|(_, pair)| pair.from.ends_with(&format!("({function})"))).expect("a precaution");
    let (key, node) = (pair.function.0, pair.head.0);
    format!(
        "atomfix: 4711: collision {} version=1 region={key:016x} function={key:016x} node={node} access=read ({})\n",
        lock.id, lock.variable
    )
}

/// The functions in which the locks of a class have pairs.
fn functions(plan: &Plan, class: Class) -> String {
    let names = plan.of_class(class).flat_map(|lock| &lock.pairs).filter_map(|pair| pair.from.rsplit_once('(')?.1.strip_suffix(')'));
    Vec::from_iter(std::collections::BTreeSet::from_iter(names)).join(" ")
}

/// The hardened library, and in `log` a collision in `drain`.
fn shelf() -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.write("shelf.c", SHELF);
    sandbox.write("host.c", HOST);
    let build = "mkdir hard; atomfix cc -g -O1 -shared -fPIC shelf.c -o libshelf.so; cc -pthread host.c -L. -lshelf -o host";
    sandbox.shell(&format!("{build}; LD_LIBRARY_PATH=. atomfix profile libshelf.so --runs 1 --no-experiments -- ./host; {HARDEN}")).good();
    assert_eq!(functions(&plan(&sandbox, "libshelf.so"), Class::Precaution), "drain refill visit");
    sandbox.write("log", collision(&plan(&sandbox, "libshelf.so"), "drain"));
    sandbox
}

fn counter() -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.compile("app.c", COUNTER, &[]);
    sandbox.shell("atomfix profile ./app --runs 3 --no-experiments -- 2 && atomfix infer ./app").good();
    sandbox.write("log", collision(&plan(&sandbox, "app"), "add"));
    sandbox
}

#[test]
fn a_collision_makes_repairs_of_its_precaution_and_of_the_other_writers_until_the_code_changes() {
    let sandbox = shelf();
    let said = ["1 of 1 collision in this file got a repair", "shelf.c:8 (drain): two threads met on shelf.top"];
    sandbox.shell(&format!("{HARDEN} --race-report log")).has(0, &said);
    for before in ["", "rm libshelf.so.atomfix/profile;"] {
        sandbox.shell(&format!("{before} {HARDEN}")).has(0, &["evidence: two threads met here in a hardened build"]);
        let plan = plan(&sandbox, "libshelf.so");
        assert_eq!([Class::Repair, Class::Precaution].map(|class| functions(&plan, class)), ["drain refill", "visit"]);
        sandbox.shell("ATOMFIX_OPTIONS=max_overhead=0 LD_LIBRARY_PATH=hard ./host load").good();
    }
    let rebuild = "sed -i 's/top--/top -= 3/' shelf.c; atomfix cc -g -O1 -shared -fPIC shelf.c -o libshelf.so";
    let profile = "LD_LIBRARY_PATH=. atomfix profile libshelf.so --runs 1 --no-experiments -- ./host";
    sandbox.shell(&format!("{rebuild}; {profile}; {HARDEN}")).has(2, &["would lose these repairs", "collisions: give a log of this build"]);
    sandbox.shell(&format!("{HARDEN} --race-report log")).has(0, &["0 of 0 collisions", "left out: 1 line on shelf."]);
}

#[test]
fn the_printed_rule_takes_the_precaution_off_and_keeps_the_collision_from_a_repair() {
    for (sandbox, file, left) in [(shelf(), "libshelf.so", "refill visit"), (counter(), "./app", "")] {
        let harden = format!("atomfix harden {file} --no-experiments -o out -v");
        let said = sandbox.shell(&format!("{harden} --race-report log")).good().out;
        let rule = said.lines().skip_while(|line| !line.ends_with("[[ignore]]")).take(3);
        sandbox.write("atomfix.toml", Vec::from_iter(rule).join("\n"));
        let said = sandbox.shell(&format!("{harden} --race-report log 2>&1")).has(0, &["0 of 1 collision", "atomfix.toml ignores it"]).out;
        assert!(!said.contains("unused entry"), "{said}");
        assert_eq!([Class::Repair, Class::Precaution].map(|class| functions(&plan(&sandbox, file), class)), ["", left]);
    }
}

#[test]
fn a_variable_is_ignored_though_no_run_has_shared_it() {
    let sandbox = shelf();
    sandbox.write("atomfix.toml", "[[ignore]]\nvariable = 'visits'");
    sandbox.shell(HARDEN).good();
    assert_eq!(functions(&plan(&sandbox, "libshelf.so"), Class::Precaution), "drain refill");
}

#[test]
fn a_pair_that_collided_is_repaired_with_its_profile_and_without() {
    let sandbox = counter();
    for before in ["", "rm -r app.atomfix;"] {
        sandbox
            .shell(&format!("{before} atomfix harden ./app --no-experiments -o app.hard --race-report log"))
            .has(0, &["1 of 1 collision"]);
        let plan = plan(&sandbox, "app");
        assert!(plan.of_class(Class::Repair).any(|lock| lock.evidence.first().copied() == Some(Evidence::Collision)), "{plan:?}");
        sandbox.shell("ATOMFIX_OPTIONS=max_overhead=0 ./app.hard 100000 judged").good();
    }
}

#[test]
fn report_says_how_to_repair_a_collision_and_then_lists_it_as_a_repaired_bug() {
    let sandbox = shelf();
    let said = sandbox.shell("atomfix report hard/libshelf.so --race-report log").has(0, &[]).out;
    let next = said.lines().find_map(|line| line.strip_prefix("Next: ")).expect("a next step");
    sandbox.shell(&format!("{next}; atomfix report libshelf.so.hard -o r.html")).has(0, &["1 of 1 collision"]);
    let page = sandbox.read("r.html");
    assert!(page.contains(">1 of 1<") && page.contains("A hardened build logged it"), "{page}");
}

#[test]
fn report_shows_each_collision_with_its_source_and_names_what_it_leaves_out() {
    let sandbox = shelf();
    let line = sandbox.read("log");
    let other = "atomfix: 9: collision lock0 version=1 region=00000000000000aa function=00000000000000aa node=1 access=write (far.away)\n";
    sandbox.write("log", format!("Jan 04 host app[4711]: {}{line}{other}{}", line.replace('\n', "\r\n"), &line[..60]));
    let said = ["1 collision in", "shelf.c:8 (drain)", "logged 2 times", "1 line on far.away", "1 line cut off or damaged, first at log:4"];
    sandbox.shell("atomfix report libshelf.so --race-report log").has(0, &said);
    sandbox.shell("for out in r.html r.sarif; do atomfix report hard/libshelf.so --race-report log -o $out; done").has(0, &said);
    assert!(sandbox.read("r.html").contains("<code>void drain(void) { shelf.top--; shelf.moves++; }</code>"));
    let sarif: serde_json::Value = serde_json::from_str(&sandbox.read("r.sarif")).expect("JSON");
    let result = &sarif["runs"][0]["results"][0];
    assert_eq!((&result["ruleId"], &result["locations"][0]["physicalLocation"]["region"]["startLine"]), (&"collision".into(), &8.into()));
    assert!(!sandbox.path("libshelf.so.atomfix/collisions").exists());

    sandbox.write("later", line.replace("version=1", "version=2"));
    sandbox.shell(&format!("{HARDEN} --race-report later")).refused("later:1: this collision has version 2");
    sandbox.shell("atomfix report libshelf.so --race-report shelf.c").refused("no hardened program wrote this log");
    sandbox.shell(&format!(": >empty; {HARDEN} --race-report empty")).has(0, &["0 of 0 collisions"]);
}

#[test]
fn a_writer_without_a_precaution_gets_a_repair_and_the_constructor_does_not() {
    let code = "#include <mutex>
struct Bag { long limit = 0, used = 0; std::mutex mutex; void put(); void resize(long); long room(); };
void Bag::put() { std::lock_guard<std::mutex> guard(mutex); used++, limit++; }
void Bag::resize(long size) { limit = size; }
long Bag::room() { return limit - used; }
extern \"C\" void test() { Bag().put(); }";
    let sandbox = Sandbox::new();
    sandbox.write("bag.cpp", code);
    sandbox.write("host.c", "void test(void); int main(void) { test(); }");
    let build = "atomfix c++ -g -O1 -shared -fPIC bag.cpp -o libbag.so; cc host.c -L. -lbag -o host";
    let profile = "LD_LIBRARY_PATH=. atomfix profile libbag.so --runs 1 --no-experiments -- ./host";
    sandbox.shell(&format!("{build}; {profile}; atomfix infer libbag.so")).good();
    // The first node after the entry reads `limit`.
    let line = collision(&plan(&sandbox, "libbag.so"), "Bag::room");
    sandbox.write("log", format!("{} node=1 access=read (Bag.used)", line.split_once(" node=").expect("a node").0));
    sandbox.shell("atomfix harden libbag.so --no-experiments -o out --race-report log").has(0, &["1 of 1 collision", "met on Bag.limit"]);
    let plan = plan(&sandbox, "libbag.so");
    assert_eq!(functions(&plan, Class::Repair), "Bag::resize Bag::room");
    assert!(plan.of_class(Class::Repair).any(|lock| lock.variable.starts_with("Bag.used")), "the precaution keeps its extent: {plan:?}");
}

#[test]
fn fix_patches_a_collision_that_fails_no_test() {
    let code = "#include <pthread.h>
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static long from, to;
static void *move(void *unused) {
    pthread_mutex_lock(&mutex);
    from++, to++;
    pthread_mutex_unlock(&mutex);
    return unused;
}
static long width(void) {
    return to - from;
}
int main(void) {
    pthread_t other;
    pthread_create(&other, 0, move, 0);
    for (int n = 0; n < 2; n++) width();
    pthread_join(other, 0);
}";
    let sandbox = Sandbox::new();
    sandbox.compile("app.c", code, &[]);
    let fix = "atomfix fix ./app --patch app.patch --max-schedules 200";
    sandbox.shell(fix).has(0, &["app.patch is empty"]);
    sandbox.write("log", collision(&plan(&sandbox, "app"), "width"));
    sandbox.shell(&format!("{fix} --race-report log")).has(0, &["verified patches for 1 of 1", "+    pthread_mutex_lock(&mutex);"]);
}

#[test]
fn an_atomic_type_is_no_patch_for_a_collision_in_a_split_update() {
    let code = "#include <pthread.h>
static long total;
static long step(long own) { return 3 * own + 1; }
static void *advance(void *unused) {
    long own = total;
    total = step(own);
    return unused;
}
int main(void) {
    pthread_t other;
    pthread_create(&other, 0, advance, 0);
    advance(0);
    pthread_join(other, 0);
}";
    let sandbox = Sandbox::new();
    sandbox.compile("app.c", code, &[]);
    let fix = "atomfix fix ./app --patch app.patch --max-schedules 200";
    sandbox.shell(&format!("{fix} || true"));
    sandbox.write("log", collision(&plan(&sandbox, "app"), "advance"));
    let said = sandbox.shell(&format!("{fix} --race-report log")).has(0, &["verified patches for 1 of 1", "+    pthread_mutex_lock("]);
    assert!(!said.out.contains("_Atomic"), "{}", said.out);
}
