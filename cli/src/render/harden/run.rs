//! The results of running a hardened file under the profiled command.

use driver::harden::{Doubt, Ending, Tried};
use driver::wording::counted;
use model::ids::LockId;
use model::plan::{Plan, Risk};
use serde_json::{Value, json};

/// Whether a failure that exploration no longer finds may still be in the file.
pub(crate) fn puts_repairs_in_doubt(tried: &Tried, plan: &Plan) -> bool {
    let is_against_failure = |lock: LockId| {
        let lock = &plan.locks[lock.index()];
        !lock.order.is_empty() || lock.pairs.iter().any(|pair| pair.risk.is_some_and(Risk::ignores_budget))
    };
    matches!(tried.ending, Ending::Failed | Ending::Flaky) || tried.doubts.iter().any(|&(lock, _)| is_against_failure(lock))
}

pub(crate) fn lines(tried: &Tried, plan: &Plan) -> Vec<String> {
    let named = |lock: LockId| format!("{lock} ({})", plan.locks[lock.index()].variable);
    let ending = match tried.ending {
        Ending::Passed if tried.processes == 0 => {
            "passes, but no process that uses the file called `exit`, so there are no lock statistics"
        }
        Ending::Passed => "passes",
        Ending::Failed => "FAILS, and passes with the original",
        Ending::Flaky => "failed, and then passed: the test is flaky, or a bug is left, so run your tests with this file",
        Ending::Stopped => "stopped after a minute, so run your tests with this file",
        _ => "fails in the sandbox with the original too, so the hardened file is untried",
    };
    let doubts = tried.doubts.iter().map(|&(lock, doubt)| match doubt {
        Doubt::Stalled(count) => {
            format!("  {} stalled other threads and was revoked {}; fix that code in the source", named(lock), counted(count, "time"))
        }
        Doubt::NeverReserved => format!("  {} never kept a mutex: that path did not run, or its unlock gets past the runtime", named(lock)),
        _ => format!("  {} was never acquired: its code did not run", named(lock)),
    });
    let dearest = tried.dearest.map(|(lock, time)| {
        format!(
            "  {} causes most of the {:.1} s that it takes longer; `atomfix fix --patch` may do better",
            named(lock),
            time.as_secs_f64()
        )
    });
    [format!("tried under the profiled command: {ending}")].into_iter().chain(doubts).chain(dearest).collect()
}

pub(crate) fn json(tried: &Tried) -> Value {
    let doubt = |&(lock, doubt): &(LockId, Doubt)| {
        let why = match doubt {
            Doubt::Stalled(_) => "stalled",
            Doubt::NeverReserved => "never-reserved",
            _ => "never-entered",
        };
        json!({ "lock": lock.0, "why": why })
    };
    let ending = match tried.ending {
        Ending::Passed => "passed",
        Ending::Failed => "failed",
        _ => "unknown",
    };
    json!({
        "ending": ending,
        "processes": tried.processes,
        "doubts": tried.doubts.iter().map(doubt).collect::<Value>(),
        "dearest": tried.dearest.map(|(lock, _)| lock.0),
    })
}
