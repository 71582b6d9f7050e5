//! Failures that `check` and `test` have stored make repairs in the next `harden`.

use crate::check::sandbox::{Sandbox, compiled};

/// Two pairs in split critical sections. Only that of `stock` can fail, and only without an argument, or with `SCARCE` in the environment.
const SHOP: &str = "#include <assert.h>
#include <pthread.h>
#include <stdlib.h>
static pthread_mutex_t m = PTHREAD_MUTEX_INITIALIZER;
static int stock, visits;
static int get(int *n) { pthread_mutex_lock(&m); int now = *n; pthread_mutex_unlock(&m); return now; }
static void count(int seen) { pthread_mutex_lock(&m); visits = seen + 1; pthread_mutex_unlock(&m); }
static int left(void) { pthread_mutex_lock(&m); int n = stock; pthread_mutex_unlock(&m); return n; }
static void take(void) { pthread_mutex_lock(&m); stock--; assert(stock >= 0); pthread_mutex_unlock(&m); }
static void buy(void) { if (left() > 0) take(); }
static void *visit(void *p) { int seen = get(&visits); buy(); count(seen); return p; }
int main(int words, char **v) {
    pthread_t t;
    stock = getenv(\"SCARCE\") ? 1 : words;
    pthread_create(&t, 0, visit, 0);
    visit(0);
    return pthread_join(t, 0);
}
";

/// Profiled with a stock that suffices.
fn shop() -> Sandbox {
    let sandbox = compiled(SHOP);
    sandbox.shell("atomfix profile ./app --seed 1 --runs 4 --no-experiments -- plenty").has(0, &[]);
    sandbox
}

const HARDEN: &str = "atomfix harden ./app -o hard -v";
const REPAIR: &str = "stored failures:\n  repair: one lock around app.c:10 (buy), against assert at app.c:9\n";

#[test]
fn a_failure_of_check_makes_a_repair_of_its_own_pair_once() {
    let sandbox = shop();
    sandbox.shell("atomfix check ./app --until-failure").has(1, &["stock >= 0"]);
    assert!(!sandbox.shell(&format!("{HARDEN} --no-experiments")).has(0, &[]).out.contains("always on"));
    sandbox.shell(HARDEN).has(0, &[REPAIR, "1 repair, always on", "protects stock, by keeping the program's mutex"]);
    let plan = sandbox.read("app.atomfix/plan.toml");
    assert!(!sandbox.shell("atomfix check ./hard").has(0, &["1 failure gone"]).out.contains("only precautions"));
    assert!(!sandbox.shell(HARDEN).has(0, &[]).out.contains("stored failures"));
    assert_eq!(sandbox.read("app.atomfix/plan.toml"), plan);
    // What the user deletes stays deleted.
    assert!(!sandbox.shell(&format!("rm app.atomfix/constraints.toml; {HARDEN}")).has(0, &[]).out.contains("always on"));
}

#[test]
fn a_failure_of_test_is_repaired_with_the_folder_and_variables_of_that_test() {
    let sandbox = shop();
    sandbox.write("CTestTestfile.cmake", "add_test(scarce ./app plenty)\nset_tests_properties(scarce PROPERTIES ENVIRONMENT SCARCE=1)\n");
    sandbox.shell("atomfix test .").has(1, &["FAIL"]);
    sandbox.shell("mkdir elsewhere; cd elsewhere; atomfix infer ../app").has(0, &[REPAIR, "1 repair, always on"]);
}

#[test]
fn a_failure_that_does_not_come_again_or_is_of_another_build_makes_no_repair() {
    let sandbox = shop();
    sandbox.shell("SCARCE=1 atomfix check ./app --until-failure -- plenty").has(1, &[]);
    sandbox.shell(HARDEN).has(0, &["no repair was derived from it, since it does not fail here"]);
    sandbox.compile("app.c", &format!("{SHOP}int more;\n"), &[]);
    let said = sandbox.shell(&format!("SCARCE=1 {HARDEN}")).has(0, &[]);
    assert!(!said.out.contains("always on") && !said.err.contains("no repair was derived"), "{said:?}");
}

#[test]
fn a_failure_that_no_search_finds_is_blamed_on_the_pair_that_its_schedule_interleaves() {
    // The search offers no spurious wake-up, and the stock is scarce only after one.
    let source = SHOP.replace(
        "#include <stdlib.h>",
        "static pthread_cond_t c = PTHREAD_COND_INITIALIZER;\nstatic int open; static void *opens(void *);",
    );
    let wait = "pthread_mutex_lock(&m); pthread_create(&t, 0, opens, 0); pthread_cond_wait(&c, &m); stock = 1 + open;
        pthread_mutex_unlock(&m); pthread_join(t, 0);";
    let opens =
        "static void *opens(void *p) { pthread_mutex_lock(&m); open = 1; pthread_cond_signal(&c); pthread_mutex_unlock(&m); return p; }";
    let sandbox = compiled(&(source.replace("stock = getenv(\"SCARCE\") ? 1 : words;", wait) + opens));
    sandbox.shell("atomfix profile ./app --seed 1 --runs 4 --no-experiments; atomfix check ./app --spurious --until-failure").has(1, &[]);
    sandbox.shell(HARDEN).has(0, &["repair, not verified by a search: one lock around app.c:11 (buy)", "1 repair, always on"]);
    for command in [HARDEN, "atomfix infer ./app"] {
        let said = sandbox.shell(command).has(0, &["not verified by a search: the repair of assert at app.c:10"]);
        assert!(!said.out.contains("repaired:"), "{}", said.out);
    }
    assert!(!sandbox.shell("atomfix check ./hard --spurious").has(0, &["1 failure gone"]).out.contains("only precautions"));
}

#[test]
fn an_error_on_the_way_to_a_repair_stops_harden() {
    let sandbox = shop();
    sandbox.write(
        "CTestTestfile.cmake",
        "add_test(scarce ../app)\nset_tests_properties(scarce PROPERTIES WORKING_DIRECTORY data)\n"
            .replace("../app", &sandbox.path("app").display().to_string()),
    );
    sandbox.shell("mkdir data; atomfix test .").has(1, &["FAIL"]);
    let says = ["no repair was derived from it", "to go on without its repair, delete"];
    sandbox.shell(&format!("rmdir data; {HARDEN}")).has(2, &says);
    let damaged = "app.atomfix/schedules/original-cut.schedule";
    sandbox.shell(&format!("mkdir -p data app.atomfix/schedules; echo cut > {damaged}; {HARDEN}")).has(2, &says);
    sandbox.shell(&format!("test ! -e hard; rm {damaged}; {HARDEN}")).has(0, &["1 repair, always on"]);
}

#[test]
fn a_repair_that_an_edit_has_voided_stops_harden_until_the_next_profile() {
    let sandbox = shop();
    sandbox.shell(&format!("atomfix check ./app --until-failure || {HARDEN}; cp hard earlier")).has(0, &[REPAIR]);
    sandbox.compile("app.c", &SHOP.replace("left() > 0", "left() > 1"), &[]);
    sandbox.shell(HARDEN).has(2, &["would lose these repairs", "(buy), in ./app.atomfix/constraints.toml: profile again"]);
    sandbox.shell(&format!("cmp hard earlier; atomfix profile ./app --seed 1 --runs 4 --no-experiments -- plenty; {HARDEN}")).good();
    sandbox.compile("app.c", SHOP, &[]);
    sandbox.shell(HARDEN).has(0, &["1 repair, always on"]);
}

#[test]
fn a_failure_keeps_a_repair_when_the_search_for_one_has_no_time() {
    let sandbox = Sandbox::new();
    sandbox.compile("app.c", include_str!("../../../docs/examples/account.c"), &[]);
    sandbox.shell("atomfix profile ./app --seed 1 --explore 0.001").has(0, &["repair, not verified by a search: "]);
    sandbox.shell("atomfix harden ./app -o app.hard; atomfix check ./app.hard").has(0, &["1 repair, always on", "1 failure gone"]);
}
