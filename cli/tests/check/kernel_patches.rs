//! Every kernel that hardening repairs has a short verified patch, or `fix` says that it has none.

use std::collections::BTreeSet;

use benchmarks::expect::{self, Verdict};

use crate::check::patches::{Patcher, repaired_whatever_the_names};
use crate::check::proposed::cases;
use crate::check::sandbox::Sandbox;

fn check(name: &str, patcher: Patcher) {
    let (sandbox, kernel) = (Sandbox::new(), expect::named(&[name.to_owned()]).expect("a well-formed kernel").remove(0));
    let name = format!("{name}.{}", kernel.source.extension().expect("a suffix").display());
    let source = std::fs::read_to_string(&kernel.source).expect("a source");
    // Together with a kernel's own fix, a right patch may lock twice. The demo patches its kernel as it is.
    let unfixed = source.replace("#ifdef FIXED", "#if 0").replace("#ifndef FIXED", "#if 1");
    sandbox.write(&name, if kernel.name == "log_rotation" { source } else { unfixed });
    let patch = repaired_whatever_the_names(&sandbox, &[&name], &kernel.expectation.arguments.check.join(" "), patcher);
    assert!(patch.lines().filter(|line| line.starts_with('+') && !line.starts_with("+++")).count() <= 15, "{patch}");
}

/// Hardening repairs these with an order or a gate lock that no kind of patch expresses.
const UNPATCHED: [&str; 3] = ["crossed_locks", "late_options", "queue_teardown"];

#[test]
fn a_bug_that_only_hardening_repairs_is_called_not_patched() {
    for kernel in expect::named(&UNPATCHED.map(str::to_owned)).expect("well-formed kernels") {
        let sandbox = Sandbox::new();
        sandbox.compile("app.c", &std::fs::read_to_string(&kernel.source).expect("a source"), &[]);
        sandbox.shell("atomfix fix ./app --patch app.patch").has(1, &["not patched"]);
    }
}

macro_rules! kernels {
    (whole { $($name:ident,)* } further { $($further:ident,)* }) => {
        cases! { check, whole { $($name: stringify!($name),)* } further { $($further: stringify!($further),)* } }

        #[test]
        fn every_kernel_that_hardening_repairs_is_tested() {
            let repaired = expect::kernels().expect("kernels").into_iter().filter(|kernel| kernel.expectation.verdict == Verdict::Suppressed);
            let listed = [$(stringify!($name),)* $(stringify!($further),)*];
            let tested: BTreeSet<String> = listed.into_iter().chain(UNPATCHED).map(str::to_owned).collect();
            assert_eq!(tested, repaired.map(|kernel| kernel.name).collect());
        }
    };
}

kernels! {
    whole {
        auth_table,
        freed_behind_lock,
        freed_in_use,
        late_bandwidth,
        log_rotation,
        lost_update,
        thread_id,
    }
    further {
        cache_size,
        cleared_on_input,
        double_release,
        dropped_count,
        event_kind,
        flag_pair,
        flag_setters,
        frame_stamps,
        freed_slots,
        guarded_field,
        log_buffer,
        message_id,
        packet_text,
        recycled_node,
        reset_pointer,
        resume_file,
        row_log,
        shown_query,
        stopping_driver,
        tagged_fields,
        twin_counters,
        two_calls,
        two_stages,
        wiped_stats,
    }
}
