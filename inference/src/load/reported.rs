//! Says what the stacks of a report show: a race, which it states as a recording would, or a lock-order inversion.
//!
//! A report may lack the other party, or the access that is at fault. `stale` and `gates` find those in the code.

use std::cell::LazyCell;

use model::ids::SiteKey;
use model::observation::{Activity, Observations, Observed};
use model::operation::{Effect, entry_of};
use model::pair::{Meeting, Rw};
use model::profile::SiteEvidence;

use super::gates::gate;
use super::stale::{Stale, stale};
use super::steps::{Subject, finish};
use crate::context::Context;
use crate::held::holds::Holds;
use crate::observed::code::{Code, Point};
use crate::options::Options;
use crate::parties::calls::Frames;
use crate::pointers::analyzed::Analyzed;
use crate::rules::Rules;
use crate::uses::table::Table;
use crate::witness::StoredWitness;

/// The nodes that each frame may mean, the innermost first.
type Sites = Vec<Vec<SiteKey>>;

/// A report in a program.
#[derive(Clone)]
pub enum Sign {
    /// Two accesses, each with whether it writes. If one has no frames, the other races with a writer in the code, or with itself.
    Race([(Sites, bool); 2]),
    /// The thread that has crashed, and the others.
    Threads(Option<Sites>, Vec<Sites>),
}

/// What a sign shows.
pub struct Shown {
    pub observed: Observed,
    /// The repair of an inversion. That of a race comes from all recordings together.
    pub gate: Option<StoredWitness>,
    /// The functions of two calls that race.
    pub calls: Option<[Vec<String>; 2]>,
    /// What the code has added to the report, and how sure that is.
    pub reasoning: Option<String>,
}

/// For each sign, or else why it shows nothing. The subject's recordings are not used.
#[must_use]
pub fn shown(subject: Subject<'_>, signs: &[Sign]) -> Vec<Result<Shown, String>> {
    let options = Options { rules: Rules { list: Vec::new(), readable: subject.plain_name }, ..Options::default() };
    let analyzed = Analyzed::of(subject.program);
    let context = &Context::of(&analyzed, &Observations::default(), &options);
    let (code, holds) = (&context.code, &Holds::of(context));
    let table = LazyCell::new(|| Table::of(holds));
    let frames = |sites: &Sites| frames(code, sites);
    let names =
        |stack: &Frames| stack.iter().filter_map(|own| Some((subject.plain_name)(&code.program.function(own.first()?.0).name))).collect();
    let race = |sides: [(&Frames, bool); 2], reasoning| Shown {
        observed: add(code, Observed::default(), sides),
        calls: Some(sides.map(|(stack, _)| names(stack))),
        gate: None,
        reasoning,
    };
    let explained = |found: Stale| race([(&found.reader, false), (&found.writer, true)], Some(found.reasoning));
    let show = |sign: &Sign| match sign {
        Sign::Race(sides @ [(one, _), (other, _)]) if one.is_empty() || other.is_empty() => {
            let own = frames(one.max(other));
            let found = stale(holds, &table, &own, &[]).ok().filter(|_| sides.iter().any(|side| !side.0.is_empty() && !side.1));
            Ok(found.map_or_else(|| race([(&own, true); 2], None), explained))
        }
        Sign::Race(sides) => {
            let [(one, writes), (other, its_writes)] = sides.each_ref().map(|(sites, writes)| (frames(sites), *writes));
            let frees = |stack: &Frames| stack[0].iter().any(|&point| code.frees(point));
            let mut shown = race([(&one, writes), (&other, its_writes)], None);
            // A lock around a use and a free only puts one first. The fault is that the pointer was still in use.
            for (user, freer) in [(&one, &other), (&other, &one)].into_iter().filter(|(_, freer)| frees(freer)) {
                if let Ok(found) = stale(holds, &table, user, std::slice::from_ref(freer)) {
                    shown.observed = add(code, shown.observed, [(&found.reader, false), (&found.writer, true)]);
                }
            }
            Ok(shown)
        }
        Sign::Threads(crashed, others) => {
            let (crashed, others) = (crashed.as_ref().map(frames), Vec::from_iter(others.iter().map(frames)));
            if let Some((mut witness, reasoning)) = gate(holds, crashed.as_ref(), &others) {
                let mut observed = Observed::default();
                ran(code, &mut observed, witness.data.iter().filter_map(|&site| code.point(site)));
                finish(context, subject, &mut witness);
                return Ok(Shown { observed, gate: Some(witness), calls: None, reasoning: Some(reasoning) });
            }
            let crashed = crashed.ok_or("no thread has crashed in this file, and none waits for a mutex that is taken in two orders")?;
            stale(holds, &table, &crashed, &others).map(explained)
        }
    };
    signs.iter().map(show).collect()
}

/// Of the calls on a frame's line, it keeps those that can enter the frame before it, if any can.
fn frames(code: &Code<'_>, sites: &Sites) -> Frames {
    let mut found = Frames::from_iter(sites.iter().map(|own| own.iter().filter_map(|&site| code.point(site)).collect()));
    for depth in 1..found.len() {
        let enters = |call: &&Point| found[depth - 1].iter().any(|inner| code.calls.callees_at(call.0, call.1).contains(&inner.0));
        let calls = Vec::from_iter(found[depth].iter().filter(enters).copied());
        if !calls.is_empty() {
            found[depth] = calls;
        }
    }
    found
}

/// Adds a race between the innermost frames of two stacks, each with whether it writes.
pub(super) fn add(code: &Code<'_>, mut observed: Observed, sides: [(&Frames, bool); 2]) -> Observed {
    let [one, other] = sides.map(|(stack, writes)| {
        ran(code, &mut observed, stack.iter().flatten().copied());
        for (callees, calls) in stack.iter().zip(&stack[1..]) {
            let entries = callees.iter().map(|point| entry_of(code.program.function(point.0).key));
            observed
                .calls
                .extend(entries.flat_map(|entry| calls.iter().filter_map(move |&call| Some(((code.node(call).site?, entry), 1)))));
        }
        let key = |&point: &Point| match code.call(point) {
            Some(call) if call.gives_back() => code.node(point).site.map(|site| Effect::Free.of(site)),
            Some(_) if writes => code.node(point).site.map(|site| Effect::Write.of(site)),
            _ => code.node(point).site,
        };
        let seen = SiteEvidence { rw: if writes { Rw::Write } else { Rw::Read }, seen: 1, shared: 1, locks: None, concurrent: true };
        let sites = Vec::from_iter(stack[0].iter().filter_map(key));
        observed.run.sites.extend(sites.iter().map(|&site| (site, seen.clone())));
        sites
    });
    let pairs = one.iter().flat_map(|&one| other.iter().map(move |&other| (one.min(other), one.max(other))));
    observed.run.met.extend(pairs.map(|pair| (pair, Meeting::Unordered)));
    observed
}

/// Says that some nodes have run among threads. So has `main`, without which a program would count as a library.
pub(super) fn ran(code: &Code<'_>, observed: &mut Observed, points: impl Iterator<Item = Point>) {
    let (entry, ran) =
        (|function| entry_of(code.program.function(function).key), Activity { ran: 1, threaded: true, ..Activity::default() });
    let main = code.functions().filter(|&own| code.program.function(own).name == "main").map(entry);
    let sites = points.filter_map(|point| Some([code.node(point).site?, entry(point.0)])).flatten();
    observed.activity.extend(sites.chain(main).map(|site| (site, ran)));
}
