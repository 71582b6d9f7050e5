//! What whole programs do, in small: they recycle requests, read their settings, and call through large tables. The programs are in `whole/`.

use model::evidence::Evidence;
use model::plan::{Action, Key, Mechanism, Plan, Risk};

use crate::check::sandbox::Sandbox;

fn sources() -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.shell(concat!("cp '", env!("CARGO_MANIFEST_DIR"), "'/tests/harden/whole/* .")).has(0, &[]);
    sandbox
}

fn built(source: &str) -> Sandbox {
    let sandbox = sources();
    sandbox.shell(&format!("atomfix cc -g -O2 -pthread {source} -o app")).has(0, &[]);
    sandbox
}

/// With `pool.c` as a prebuilt library.
fn built_on_pool(source: &str) -> Sandbox {
    let sandbox = sources();
    sandbox
        .shell(&format!("cc -O2 -fPIC -shared pool.c -o libpool.so && atomfix cc -g -O2 -pthread {source} $PWD/libpool.so -o app"))
        .has(0, &[]);
    sandbox
}

/// Of `app`, from the runs alone.
fn plan(sandbox: &Sandbox, arguments: &str) -> Plan {
    sandbox.shell(&format!("atomfix profile ./app --seed 1 --no-experiments -- {arguments} && atomfix infer ./app")).has(0, &[]);
    driver::infer::plan_in(&sandbox.path("app.atomfix/plan.toml")).expect("a plan")
}

fn variables(plan: &Plan) -> Vec<&str> {
    plan.locks.iter().map(|lock| lock.variable.as_str()).collect()
}

#[test]
fn a_request_that_a_prebuilt_library_recycles_gets_no_lock() {
    let sandbox = built_on_pool("recycled.c");
    for way in ["mutex", "atomic"] {
        let plan = plan(&sandbox, way);
        assert!(plan.locks.is_empty() && plan.refused.is_empty(), "{way}: {:?} {:?}", variables(&plan), plan.refused);
    }
}

#[test]
fn a_record_that_is_reused_with_its_descriptor_gets_no_lock() {
    let plan = plan(&built("descriptors.c"), "together");
    // Only clients that come in turn count their requests, so that is untested code here.
    assert_eq!(variables(&plan), ["requests, which has no mutex"]);
    assert!(plan.refused.is_empty(), "{:?}", plan.refused);
}

#[test]
fn a_reused_descriptor_hides_no_race_between_clients_that_come_in_turn() {
    let plan = plan(&built("descriptors.c"), "in-turn");
    assert!(variables(&plan).iter().any(|name| name.contains("requests")), "{:?}", variables(&plan));
}

#[test]
fn a_callee_that_changes_a_record_does_not_make_the_readers_of_its_first_field_suspects() {
    let locks = |flags: &str| variables(&plan(&built(&format!("classes.c {flags}")), "")).join("; ");
    assert!(!locks("").contains("locked elsewhere"), "{}", locks(""));
    assert!(locks("-DRESIZES").contains("classes[].size, which is locked elsewhere"), "{}", locks("-DRESIZES"));
}

#[test]
fn the_races_that_a_missing_lock_causes_get_no_lock_besides_its_repair() {
    let plan = plan(&built("stripes.c"), "");
    let has = |evidence| plan.locks.iter().any(|lock| lock.evidence.contains(&evidence));
    assert!(has(Evidence::ConfirmedBreak) && !has(Evidence::HarmfulRace) && !has(Evidence::Race), "{:?}", plan.locks);
}

#[test]
fn a_race_on_a_recycled_block_does_not_spread_to_what_the_block_was_before() {
    let sandbox = built("reused.c");
    let plan = plan(&sandbox, "");
    assert_eq!(variables(&plan), ["spare.uses"]);
}

#[test]
fn prebuilt_calls_around_a_critical_section_are_no_lock() {
    let sandbox = built_on_pool("polling.c");
    let plan = plan(&sandbox, "");
    assert_eq!(variables(&plan), ["total, which is locked elsewhere"]);
    assert_eq!(plan.fixed_ns, 400, "40 critical sections at 10 ns each; with `poll_set` as a lock there would be 80");
}

#[test]
fn data_that_only_start_up_writes_gets_no_lock() {
    let sandbox = built("settings.c");
    let plan = plan(&sandbox, "");
    assert!(variables(&plan).contains(&"level") && !variables(&plan).contains(&"limit"), "{:?}", variables(&plan));
    assert!(plan.locks.iter().all(|lock| !lock.evidence.contains(&Evidence::Break)), "`fill` needs no mutex: {:?}", plan.locks);
}

#[test]
fn the_error_path_of_a_constructor_endangers_nothing() {
    let sandbox = built("blocks.c");
    assert_eq!(variables(&plan(&sandbox, "")), ["block.start"]);
}

#[test]
fn the_mutex_of_a_request_guards_no_global() {
    let sandbox = built("sequence.c");
    let plan = plan(&sandbox, "");
    assert!(variables(&plan).contains(&"sequence") && plan.locks.iter().all(|lock| lock.by == Key::Type), "{:?}", plan.locks);
}

/// Only the last of a hundred targets takes the mutex that the repair's other region is called under.
#[test]
fn a_call_through_a_large_table_counts_for_the_lock_order() {
    let functions = String::from_iter((0..99).map(|n| format!("static void step{n}(void) {{}}\n")));
    let table = String::from_iter((0..99).map(|n| format!("step{n}, ")));
    let sandbox = Sandbox::new();
    sandbox.write(
        "app.c",
        format!(
            "#include <pthread.h>
            pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER, other = PTHREAD_MUTEX_INITIALIZER;
            int count, chosen;
            {functions}static void last(void) {{ pthread_mutex_lock(&mutex); pthread_mutex_unlock(&mutex); }}
            void (*steps[])(void) = {{{table}last}};
            __attribute__((noinline)) void add(void) {{ int old = count; steps[chosen](); count = old + 1; }}
            static void *locked(void *unused) {{ pthread_mutex_lock(&mutex); count = 0; pthread_mutex_unlock(&mutex); return unused; }}
            static void *work(void *unused) {{ add(); pthread_mutex_lock(&other); count = 1; pthread_mutex_unlock(&other); return unused; }}
            int main(void) {{
              pthread_t threads[3];
              for (int i = 0; i < 3; i++) pthread_create(&threads[i], 0, i ? work : locked, 0);
              for (int i = 0; i < 3; i++) pthread_join(threads[i], 0);
            }}"
        ),
    );
    sandbox.write("atomfix.toml", "[[require]]\nfunction = \"add\"\n");
    sandbox.shell("atomfix cc -g -O2 -pthread app.c -o app").has(0, &[]);
    let plan = plan(&sandbox, "");
    assert!(plan.locks.iter().any(|lock| lock.variable == "count" && lock.resumes), "it is hoisted above the mutex: {:?}", plan.locks);
}

#[test]
fn a_stage_that_takes_too_much_memory_ends_with_a_message() {
    let sandbox = Sandbox::new();
    sandbox.write("app.c", "#include <unistd.h>\nint ticks;\nint main(void) { ticks++, sleep(1), ticks++; }");
    sandbox.shell("atomfix cc -g app.c -o app").has(0, &[]);
    let stopped = sandbox.shell("ulimit -m 1024 && atomfix profile ./app");
    stopped.has(2, &["atomfix: stopped at `", "may take 1.00 MiB", "raise `ulimit -m`"]);
    sandbox.shell("atomfix profile ./app --runs 1").has(0, &["1 run passed"]);
}

#[test]
fn a_use_after_publication_gets_a_lock_and_one_before_it_does_not() {
    for way in ["", "-DPREBUILT"] {
        let late = plan(&built_on_pool(&format!("{way} -DLATE published.c")), "");
        let lock = late.locks.iter().find(|lock| lock.evidence.contains(&Evidence::Publication));
        assert_eq!(lock.map(|lock| (&*lock.variable, lock.by)), Some(("node.value", Key::Object)), "{way}: {:?}", late.locks);
        assert_eq!(variables(&plan(&built_on_pool(&format!("{way} published.c")), "")), [""; 0], "{way}");
    }
}

#[test]
fn a_race_confirms_a_missing_lock_only_if_that_would_remove_it() {
    let is_confirmed = |source| plan(&built(source), "").locks.iter().any(|lock| lock.evidence.contains(&Evidence::ConfirmedBreak));
    assert_eq!(["-DLOCKED bystander.c", "bystander.c"].map(is_confirmed), [true, false]);
}

#[test]
fn a_hold_that_a_callee_only_seems_to_leave_guards_nothing_in_its_callers() {
    for way in ["", "-DON_ERROR", "-DREADS"] {
        assert_eq!(variables(&plan(&built(&format!("{way} leaked.c")), "")), [""; 0], "{way}");
    }
    assert_eq!(variables(&plan(&built("-DFORGETS leaked.c"), "")), ["level, which is locked elsewhere"]);
}

#[test]
fn a_counter_that_becomes_atomic_in_a_callee_takes_no_mutex() {
    let plan = plan(&built("counted.c"), "");
    assert!(plan.locks.iter().any(|lock| lock.mechanism == Mechanism::Atomic), "{:?}", plan.locks);
    assert!(plan.locks.iter().all(|lock| lock.by != Key::Mutex), "{:?}", plan.locks);
}

/// Two threads run `work`, and the other functions never run.
fn generated(declarations: &str, work: &str) -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.write(
        "app.c",
        format!(
            "#include <pthread.h>
            #include <unistd.h>
            pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
            {declarations}
            static void *work(void *unused) {{ for (int i = 0; i < 20; i++, usleep(100)) {{ {work} }} return unused; }}
            int main(void) {{
              pthread_t threads[2];
              for (int i = 0; i < 2; i++) pthread_create(&threads[i], 0, work, 0);
              for (int i = 0; i < 2; i++) pthread_join(threads[i], 0);
            }}"
        ),
    );
    sandbox.shell("atomfix cc -g -O1 -pthread app.c -o app").has(0, &[]);
    sandbox
}

fn places(plan: &Plan) -> usize {
    plan.locks.iter().flat_map(|lock| &lock.operations).filter(|operation| matches!(operation.action, Action::Acquire(..))).count()
}

#[test]
fn a_harmful_race_whose_lock_would_be_taken_everywhere_is_named_and_not_locked() {
    let with_writers = |count: usize| {
        let writers = String::from_iter((0..count).map(|n| format!("void set{n}(void) {{ total = {n}; }}\n")));
        let table = String::from_iter((0..count).map(|n| format!("set{n}, ")));
        plan(
            &generated(
                &format!("int total;\n{writers}void (*setters[])(void) = {{{table}}};"),
                "int old = total; getppid(); total = old + 1;",
            ),
            "",
        )
    };
    let (few, many) = (with_writers(10), with_writers(600));
    assert!(few.locks.iter().any(|lock| lock.evidence.contains(&Evidence::HarmfulRace)), "{:?}", few.locks);
    assert_eq!(variables(&many), [""; 0]);
    assert!(
        many.refused.iter().any(|pair| pair.risk == Some(Risk::Race) && pair.why.starts_with("over the size limit")),
        "{:?}",
        many.refused
    );
}

#[test]
fn missing_locks_in_code_that_never_ran_fit_the_budget_and_shared_data_comes_first() {
    let users = |n: usize| {
        format!(
            "int data{n}; void locked{n}(void) {{ pthread_mutex_lock(&mutex), data{n}++, pthread_mutex_unlock(&mutex); }}
            void bare{n}(void) {{ data{n}++; }} void (*both{n}[])(void) = {{locked{n}, bare{n}}};\n"
        )
    };
    let plan = plan(&generated(&String::from_iter((0..700).map(users)), "locked699();"), "");
    assert!((1..=512).contains(&places(&plan)), "{} places", places(&plan));
    assert!(variables(&plan).contains(&"data699, which is locked elsewhere"), "{:?}", variables(&plan));
}

#[test]
fn after_an_edit_the_cached_units_give_the_file_of_an_empty_cache() {
    let sandbox = generated("int total;", "int old = total; getppid(); total = old + 1;");
    sandbox.write("atomfix.toml", "[[require]]\nfunction = \"work\"\n");
    let build = |body: &str| {
        sandbox.write("other.c", format!("#include <pthread.h>\nvoid unused(void) {{ {body} }}\n"));
        sandbox.shell("atomfix cc -g -O2 -pthread app.o other.c -o app").good();
    };
    sandbox.shell("atomfix cc -g -O2 -pthread -c app.c").good();
    build("");
    assert!(!plan(&sandbox, "").locks.is_empty());
    // The second edit changes how the locks of the other unit are released.
    for body in ["", "pthread_self();", "pthread_setcanceltype(PTHREAD_CANCEL_ASYNCHRONOUS, 0);", ""] {
        build(body);
        let harden = "atomfix harden ./app --no-experiments -o";
        sandbox.shell(&format!("{harden} warm; rm -r app.atomfix/build; {harden} cold; cmp warm cold")).good();
    }
}

#[test]
fn a_long_list_of_refused_pairs_lies_beside_the_plan_and_is_read_with_it_and_its_copies() {
    let (declarations, work): (String, String) =
        (0..150).map(|n| (format!("int data{n};"), format!("data{n}++, getppid(), data{n}--;"))).collect();
    let sandbox = generated(&declarations, &work);
    sandbox.write("atomfix.toml", "[[ignore]]\nfunction = \"work\"\n");
    let refused = plan(&sandbox, "").refused;
    let text = sandbox.read("app.atomfix/plan.toml");
    assert!(refused.len() >= 150 && text.lines().count() < 50, "{text}");
    assert!(text.contains(&format!("# The {} pairs without a lock are in plan.refused.toml", refused.len())), "{text}");
    sandbox.shell("cp app.atomfix/plan.toml copy.toml && atomfix harden ./app --plan copy.toml -o safe").has(0, &[]);
    assert_eq!(driver::infer::plan_in(&sandbox.path("safe")).expect("a plan").refused, refused);
    let counts = sandbox.shell("atomfix infer ./app --stats").has(0, &["pairs refused"]);
    assert!(counts.out.lines().count() < 40, "{}", counts.out);

    sandbox.write("app.c", "int main(void) { static volatile int once; return once++; }");
    sandbox.shell("rm app.atomfix/profile && atomfix cc -g app.c -o app").has(0, &[]);
    assert_eq!(plan(&sandbox, "").refused, []);
    assert!(!sandbox.path("app.atomfix/plan.refused.toml").exists());
}
