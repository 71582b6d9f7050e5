//! PENELOPE on synthetic traces: eight threads update 4,096 variables from 64 functions, under 64 striped locks.
//!
//! Every sixteenth function releases its lock between the read and the write. The time is that of indexing the trace, finding and ranking
//! all cut-points, and planning the schedule of the latest one.

use std::time::Instant;

use anyhow::{Context, Result};
use explorer::random::Random;
use model::event::{KindCode, Range};
use model::ids::{SiteKey, ThreadId};
use model::trace::{Operation, Record};
use predictor::candidates::{Code, Scope, analyze};
use predictor::execution::{Builder, Execution};

use crate::measure::median;
use crate::table::Table;

const THREADS: u32 = 8;
const ROUNDS: usize = 3;

fn execution(events: u32) -> Option<Execution> {
    let [create, lock, unlock, read, write] = ["create", "lock", "unlock", "read", "write"].map(|word| word.parse::<KindCode>().ok());
    let (mut builder, mut random, mut position) = (Builder::default(), Random::new(1), 0);
    let creation =
        Operation { thread: ThreadId(0), kind: create?, timed: false, position, site: None, context: 0, range: None, value: 0, operand: 0 };
    (1..THREADS).try_for_each(|_| builder.add(Record::Done(creation)))?;
    while position < events {
        let (thread, function, variable) = (ThreadId(random.below(THREADS)), random.below(64), u64::from(random.below(4096)));
        let kinds: &[_] = if function % 16 == 0 { &[lock, read, unlock, lock, write, unlock] } else { &[lock, read, write, unlock] };
        builder.add(Record::Enter(thread, SiteKey(1)))?;
        for (context, &kind) in (8 * function + 2..).zip(kinds) {
            let address = 8 * if kind?.access().is_some() { 100 + variable } else { 1 + variable % 64 };
            let (site, range) = (Some(SiteKey(context.into())), Some(Range { address, length: 8 }));
            position += 1;
            builder.add(Record::Done(Operation { thread, kind: kind?, position, site, context, range, ..creation }))?;
        }
        builder.add(Record::Return(thread, 0))?;
    }
    Some(builder.finish())
}

/// The seconds and the number of cut-points.
fn measure(events: u32) -> Option<(f64, usize)> {
    let (started, execution) = (Instant::now(), execution(events)?);
    let candidates = analyze(&execution, &Code::default(), Scope::OneVariable).candidates;
    predictor::penelope::plan(&execution, candidates.iter().max_by_key(|candidate| candidate.pause)?)?;
    Some((started.elapsed().as_secs_f64(), candidates.len()))
}

pub(super) fn table() -> Result<Table> {
    let mut table = Table::new(["events", "cut-points", "seconds", "peak memory"]);
    for events in [1_000_000, 10_000_000] {
        let rounds = (0..ROUNDS).map(|_| measure(events)).collect::<Option<Vec<_>>>();
        let ((seconds, found), status) =
            (rounds.and_then(median).context("no schedule was planned")?, std::fs::read_to_string("/proc/self/status")?);
        let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:")).context("the kernel reports no peak memory")?;
        table.row([events.to_string(), found.to_string(), format!("{seconds:.2}"), peak.trim().to_owned()]);
    }
    Ok(table)
}
