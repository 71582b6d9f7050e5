//! Converts recordings in which library calls are single accesses (`model::operation`) to observed runs, passing or failing.
//!
//! Most of a recording is links (two nearby accesses of one thread) between sites that conflict with nothing. Those are dropped.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use model::counters::{self, Counter, Event};
use model::ids::{RunId, SiteKey};
use model::observation::{Observed, Outcome, Victim};
use model::profile::PairKey;
use model::recording::Recording;

use crate::ProfileError;
use crate::collect::{each_recording, on_shared_memory, run};
use crate::symbols::Symbols;

/// Gaps below 2 to this power, in nanoseconds, are mostly the recorder's own time.
const SHORTEST_GAP: usize = 8;

/// A site that ran less often may have missed its conflicts by chance.
const COLD: u64 = 64;

/// One process.
#[derive(Clone, Debug)]
pub struct Process {
    /// Its identity.
    pub id: RunId,
    /// What it showed.
    pub observed: Observed,
    /// Where it used memory that another thread had freed. It has then failed, however it ended.
    pub used_after_free: Option<SiteKey>,
    /// Whether it called `exit` with status 0.
    pub succeeded: bool,
}

/// Reads the recordings of a run with this outcome. `frees` are the sites that deallocate.
pub fn observe(folder: &Path, symbols: &Symbols, frees: &BTreeSet<SiteKey>, outcome: Outcome) -> Result<Vec<Process>, ProfileError> {
    let mut processes = Vec::new();
    each_recording(folder, |id, recording, bytes| {
        let used_after_free = recording.used_after_free.map(|site| recording.sites[site].key);
        let outcome = if used_after_free.is_some() { Outcome::Failed } else { outcome };
        let counters = counters::decode(bytes, recording.sites.len())?;
        let (counted, succeeded) = (counted(recording, &counters, frees), counters.iter().any(|counter| counter.event == Event::Succeeded));
        processes.push(Process {
            id,
            observed: Observed { outcome, run: run(recording, symbols, &[]), ..counted },
            used_after_free,
            succeeded,
        });
        Ok(())
    })?;
    Ok(processes)
}

fn counted(recording: &Recording, counters: &[Counter], frees: &BTreeSet<SiteKey>) -> Observed {
    let weak =
        counters.iter().filter(|counter| counter.event == Event::WeaklyOrdered).flat_map(|counter| [0, 1].map(|n| counter.arguments[n]));
    let conflicting: BTreeSet<usize> = recording.meetings.iter().flat_map(|&(a, b, _)| [a, b]).chain(weak).collect();
    let mut shared = on_shared_memory(recording);
    shared.retain(|site| conflicting.contains(site) || recording.sites[*site].seen < COLD);
    let mut observed = Observed::default();
    let mut gaps: BTreeMap<SiteKey, BTreeMap<usize, u64>> = BTreeMap::new();
    for &Counter { event, arguments, count } in counters {
        let site = |n: usize| recording.sites[arguments[n]].key;
        let pair = || PairKey { head: site(0), tail: site(1), first: site(2), second: site(3) };
        let matters = |n: usize| shared.contains(&arguments[n]) || frees.contains(&site(n));
        match event {
            Event::Succeeded => {}
            Event::Ran => observed.activity.entry(site(0)).or_default().ran = count,
            Event::Skipped => observed.activity.entry(site(0)).or_default().skipped = count,
            Event::Waited => observed.activity.entry(site(0)).or_default().waited = count,
            Event::Migrated => observed.activity.entry(site(0)).or_default().migrated = count,
            Event::Threaded => observed.activity.entry(site(0)).or_default().threaded = true,
            Event::Spun => observed.activity.entry(site(0)).or_default().spun = true,
            Event::Gap => _ = gaps.entry(site(0)).or_default().insert(arguments[1], count),
            Event::Entered => _ = observed.calls.insert((site(0), site(1)), count),
            Event::PairWaited => _ = observed.waited.insert(pair(), count),
            Event::Interleaved => _ = observed.interleavings.insert((Victim::Pair(pair()), site(4)), count),
            Event::Torn => _ = observed.interleavings.insert((Victim::Call(site(0)), site(1)), count),
            Event::WeaklyOrdered => _ = observed.weakly_ordered.insert((site(0), site(1))),
            Event::Linked | Event::LinkedUnderLock | Event::Dereferenced if !matters(2) || !matters(3) => {}
            Event::Linked => observed.links.entry(pair()).or_default().unlocked = count,
            Event::LinkedUnderLock => observed.links.entry(pair()).or_default().locked = count,
            Event::Dereferenced => observed.links.entry(pair()).or_default().dereferences = true,
        }
    }
    for (site, histogram) in gaps {
        observed.activity.entry(site).or_default().gap_ns = 1 + typical(&histogram);
    }
    observed
}

/// The mean of a histogram by powers of two, without the slowest tenth: those are preemptions and first executions.
fn typical(histogram: &BTreeMap<usize, u64>) -> u64 {
    let all = histogram.values().fold(0_u64, |all, &count| all.saturating_add(count));
    let kept = (all - all.div_ceil(10)).max(1);
    let (mut left, mut sum) = (kept, 0_u64);
    for (&power, &count) in histogram {
        let middle: u64 = if power < SHORTEST_GAP { 0 } else { 3 << (power.min(48) - 1) };
        sum = sum.saturating_add(middle.saturating_mul(count.min(left)));
        left -= count.min(left);
    }
    sum / kept
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_preemption_does_not_make_a_short_gap_long() {
        assert_eq!(typical(&BTreeMap::from([(6, 15), (22, 1)])), 0);
        assert_eq!(typical(&BTreeMap::from([(10, 15), (22, 1)])), 1536);
        assert_eq!(typical(&BTreeMap::from([(20, 1)])), 3 << 19);
    }
}
