//! The bug patterns through the whole chain, as `atomfix-bench kernels --short --patterns` takes them, each with one seed or three.

use std::collections::BTreeSet;

use benchmarks::expect;
use benchmarks::score::Settings;

use crate::kernels::check;

macro_rules! patterns {
    ($($name:ident: $seeds:literal,)*) => {
        $(#[test] fn $name() { check(stringify!($name), &Settings { plain_runs: 10, seeds: $seeds, ..Settings::default() }); })*

        mod agreement { $(#[test] fn $name() { crate::check::agreement::check_pattern(stringify!($name)); })* }

        #[test]
        fn every_pattern_is_tested() {
            let tested = BTreeSet::from([$(stringify!($name).to_owned()),*]);
            let there: BTreeSet<String> = expect::patterns().expect("well-formed patterns").into_iter().map(|pattern| pattern.name).collect();
            assert_eq!(tested, there);
        }
    };
}

patterns! {
    ack_timer: 1,
    await_channel: 1,
    branch_only_under_overlap: 1,
    c11_mutex: 3,
    camera_open: 1,
    checksum_between: 1,
    deflate_scratch: 1,
    device_bits: 1,
    field_and_global_total: 1,
    freed_before_replaced: 1,
    handle_pool: 1,
    harmless_writer_erases_pair: 3,
    inline_asm_handoff: 1,
    job_timestamps: 1,
    kernel_catalog: 1,
    last_error: 3,
    list_walk_in_region: 1,
    logger_registry: 1,
    lucky_pass_erases_pair: 1,
    many_sections_between: 1,
    other_instance_locked: 1,
    peer_listeners: 1,
    pool_stop: 1,
    pool_totals: 1,
    position_callback: 1,
    probe_jobs: 1,
    quick_libc_call_in_region: 1,
    reader_between_free_and_store: 3,
    row_behind_two_accessors: 1,
    shared_instance_of_hot_type: 1,
    topic_table: 1,
    transport_lookup: 1,
    unchecked_lost_update: 3,
    unrun_subscript: 1,
    unrun_write_only_rival: 1,
    wrapping_cursor: 1,
    zeroing_allocator_merges_types: 1,
}
