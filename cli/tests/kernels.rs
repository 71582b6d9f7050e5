//! The kernels of published bugs through the whole chain: each must come out as its `expect.toml` says.
//!
//! The same steps as `atomfix-bench kernels`, with one seed and no plain runs: further seeds and pass rates are a benchmark's business.

use std::collections::BTreeSet;
use std::path::Path;

use benchmarks::expect;
use benchmarks::score::{Settings, score};

pub(crate) fn check(name: &str, settings: &Settings) {
    let kernel = expect::named(&[name.to_owned()]).expect("a well-formed kernel").remove(0);
    let folder = crate::fixture::folder();
    let scored = score(Path::new(env!("CARGO_BIN_EXE_atomfix")), &kernel, folder.path(), settings);
    let problems = scored.unwrap_or_else(|error| panic!("{name}: {error:#}")).problems(&kernel);
    assert!(problems.is_empty(), "{name}:\n  {}", problems.join("\n  "));
}

macro_rules! kernels {
    ($($name:ident),* $(,)?) => {
        $(#[test] fn $name() { check(stringify!($name), &Settings { plain_runs: 0, seeds: 1, ..Settings::default() }); })*

        #[test]
        fn every_kernel_is_tested() {
            let tested = BTreeSet::from([$(stringify!($name).to_owned()),*]);
            let there: BTreeSet<String> = expect::kernels().expect("well-formed kernels").into_iter().map(|kernel| kernel.name).collect();
            assert_eq!(tested, there);
        }
    };
}

kernels! {
    auth_table,
    cache_size,
    cleared_on_input,
    crossed_locks,
    double_release,
    dropped_count,
    event_kind,
    flag_pair,
    flag_setters,
    frame_stamps,
    freed_behind_lock,
    freed_in_use,
    freed_slots,
    guarded_field,
    late_bandwidth,
    late_options,
    log_buffer,
    log_rotation,
    lost_update,
    message_id,
    packet_text,
    probe_cache,
    queue_teardown,
    recycled_node,
    reset_pointer,
    resume_file,
    row_log,
    shown_query,
    stopping_driver,
    tagged_fields,
    thread_id,
    twin_counters,
    two_calls,
    two_stages,
    wiped_stats,
}

#[test]
fn a_single_seed_is_scored_with_the_size_of_its_plan() {
    let kernel = expect::named(&["log_rotation".to_owned()]).expect("a well-formed kernel").remove(0);
    let (folder, settings) = (crate::fixture::folder(), Settings { plain_runs: 0, seeds: 1, ..Settings::default() });
    let scored = score(Path::new(env!("CARGO_BIN_EXE_atomfix")), &kernel, folder.path(), &settings).expect("a result");
    assert_eq!(scored.problems(&kernel), [""; 0]);
    let locks = driver::infer::plan_in(&folder.path().join("app.atomfix/plan.toml")).expect("a plan").locks;
    let sets = locks.iter().filter(|lock| lock.variable.contains(", ")).count();
    assert_eq!((locks.len(), sets), (2, 0), "a repair and a precaution");
}
