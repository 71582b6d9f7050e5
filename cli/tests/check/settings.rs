//! `atomfix.toml`, and edits of the plan.

use crate::check::sandbox::Sandbox;

const SOURCE: &str = "#include <pthread.h>
#include <unistd.h>
struct cache { int size; } *cache = &(struct cache){0};
int hits, low, high;
void hit(void) { int old = hits; getppid(); hits = old + 1; }
void grow(void) { cache->size++; }
void *work(void *late) { if (late) usleep(9000); hit(); usleep(1); grow(); usleep(1); low = 1; high = 2; return 0; }
int main(void) { pthread_t t; pthread_create(&t, 0, work, &t); work(0); pthread_join(t, 0); }
";

fn profiled() -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.compile("app.c", SOURCE, &[]);
    sandbox.shell("atomfix profile ./app --seed 1 --no-experiments --runs 5").has(0, &[]);
    sandbox
}

#[test]
fn each_setting_decides_what_is_locked() {
    let sandbox = profiled();
    for (settings, expected) in [
        ("", "cache.size hits"),
        ("[[ignore]]\nfile = '*.c'", ""),
        ("[[ignore]]\nfunction = 'gr*'", "hits"),
        ("[[ignore]]\ntype = 'cache'", "hits"),
        ("\u{feff}[[ignore]]\r\nvariable = 'hits'\r\n", "cache.size"),
        ("blocking = ['getppid']", "cache.size"),
        ("max-overhead = 0", "cache.size"),
        ("max-overhead = 0\n[[require]]\nvariable = 'hits'", "cache.size hits"),
    ] {
        sandbox.write("atomfix.toml", settings);
        let said = sandbox.shell("atomfix infer ./app -v").has(0, &[]);
        let locked: Vec<_> = ["cache.size", "hits"].into_iter().filter(|name| said.out.contains(&format!("protects {name}"))).collect();
        assert_eq!(locked.join(" "), expected, "{settings}: {said:?}");
        assert!(!said.err.contains("unused"), "{settings}: {}", said.err);
    }
    sandbox.write("other.toml", "max-overhead = 0\ncorrelated = [['low', 'high']]");
    sandbox.shell("atomfix infer ./app --config other.toml | grep 'protects.*low' | grep high").has(0, &[]);
}

#[test]
fn unused_and_unknown_entries_are_named_with_their_line() {
    let sandbox = profiled();
    sandbox.write("atomfix.toml", "blocking = ['nap']\n\n[[ignore]]\nfunction = 'gone'");
    sandbox.shell("atomfix infer ./app").has(0, &["atomfix.toml:1: unused entry", "atomfix.toml:3: unused entry"]);
    sandbox.write("atomfix.toml", format!("blocking = [{}]", "'getppid',\n".repeat(50_000) + "'nap'"));
    sandbox.shell("ulimit -t 20; atomfix infer ./app").has(0, &["atomfix.toml:50001: unused entry"]);
    let plan = sandbox.read("app.atomfix/plan.toml");
    sandbox.write("atomfix.toml", "\nbudget = 3");
    sandbox.shell("atomfix harden ./app -o hard").has(2, &["atomfix.toml:2: unknown field `budget`"]);
    assert_eq!(sandbox.read("app.atomfix/plan.toml"), plan);
}

#[test]
fn an_edited_plan_is_kept_and_an_untouched_one_replaced() {
    let sandbox = profiled();
    sandbox
        .shell(
            "atomfix infer ./app --max-overhead 0; atomfix infer ./app; sed -i 's/enabled = true/enabled = false/' app.atomfix/plan.toml",
        )
        .has(0, &[]);
    let edited = sandbox.read("app.atomfix/plan.toml");
    sandbox.shell("atomfix harden ./app -o hard").has(0, &["was edited", "plan.toml.edited-1"]);
    assert_eq!(sandbox.read("app.atomfix/plan.toml.edited-1"), edited);
}

#[test]
fn an_option_without_effect_says_so() {
    let sandbox = Sandbox::new();
    sandbox.compile("app.c", SOURCE, &[]);
    for (line, warning) in [
        ("profile ./app --seed 1 --runs 2 --no-experiments --set-support 2", "--set-support has no effect without --paper"),
        ("infer ./app --no-opt loops", "--no-opt loops has no effect"),
        ("harden ./app -o hard --plan app.atomfix/plan.toml --confidence 60", "--confidence has no effect with --plan"),
    ] {
        let said = sandbox.shell(&format!("atomfix {line}")).has(0, &[warning]);
        assert_eq!(said.err.matches("has no effect").count(), 1, "{}", said.err);
    }
}
