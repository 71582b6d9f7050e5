//! Concurrency: a patch must not serialize calls that could run in parallel before, except for the critical sections that protect the data.
//!
//! Checked elsewhere: locking around jobs that a pool calls through a pointer (`foreign`), and starting fewer threads (the driver).

use std::collections::BTreeSet;

use predictor::ordered::Gather;

use crate::code::FunctionId;
use crate::compared::Compared;
use crate::data::Data;
use crate::flow::pointer::{Name, Pointer, Root, Value};
use crate::flow::site::{Act, Site};
use crate::flow::successors_of;
use crate::mutexes::{Under, is_process_wide};
use crate::verdict::{Refusal, Rule};
use crate::version::Version;
use crate::walk::Search;

pub(super) fn check(compared: &Compared<'_>) -> Option<Refusal> {
    process_wide(compared).or_else(|| closed_gap(compared)).or_else(|| transfers_in_gap(compared))
}

/// The data or the mutex of one object comes under a mutex of the whole process, which guarded nothing of that type before. That is
/// needed only where the object's data must change together with a global.
fn process_wide(compared: &Compared<'_>) -> Option<Refusal> {
    let leaves = &compared.racing.leaves | &Data::written(&compared.failing).leaves;
    let [before, after] = [&compared.before, &compared.after].map(|build| under_process_wide(compared, &build.version));
    let of_object = |under: &Under| match &under.reached.act {
        Act::Access { at, .. } if is_given(at) => Some(at.leaf()?.name),
        Act::Acquire { hold, .. } if is_given(&hold.mutex) => compared.guards.name(&hold.mutex),
        _ => None,
    };
    let key = |under: &Under| Some((under.mutex.clone(), of_object(under)?.record()?.to_owned()));
    let is_shared = |under: &&Under| under.reached.access().is_none_or(|(at, _)| at.leaf().is_some_and(|leaf| leaves.contains(&leaf)));
    let is_global = |under: &&Under| under.reached.access().is_some_and(|(at, _)| matches!(at.root, Root::Global(_)));
    let known: BTreeSet<(Option<Name>, String)> = before.iter().filter_map(key).gather();
    let needed: BTreeSet<&Option<Name>> = after.iter().filter(is_shared).filter(is_global).map(|under| &under.mutex).gather();
    let under = after
        .iter()
        .filter(is_shared)
        .find(|under| key(under).is_some_and(|key| !known.contains(&key)) && !needed.contains(&under.mutex))?;
    let (data, mutex) = (compared.told(of_object(under).as_ref()), compared.told(under.mutex.as_ref()));
    let message = format!("puts {data} of every object under {mutex}, one mutex for the whole process");
    Some(Refusal::new(Rule::Concurrency, message).at(compared.after.version.lines(&under.reached.stack)))
}

/// The accesses and locks under mutexes of the whole process, in the holder and in the callees that it passes an object to.
fn under_process_wide(compared: &Compared<'_>, version: &Version<'_>) -> Vec<Under> {
    let holds =
        |&holder: &FunctionId| version.facts[holder].sites.iter().flat_map(|site| &site.held).any(|hold| is_process_wide(&hold.mutex));
    let is_use = |site: &Site| matches!(site.act, Act::Access { .. } | Act::Acquire { .. });
    let search = Search {
        notable: &compared.racing.names,
        is_wanted: &is_use,
        enters: &|_, arguments| arguments.iter().filter_map(Value::pointer).any(is_given),
    };
    let all = version.standing().filter(holds).flat_map(|holder| version.under(&compared.guards, holder, &search));
    all.filter(|under| is_process_wide(&under.hold.mutex)).collect()
}

/// Whether a pointer leads into an object that the caller chooses.
fn is_given(at: &Pointer) -> bool {
    matches!(at.root, Root::Parameter(_))
}

/// The original released a mutex around some work, and the patch keeps it, though the work neither uses the data nor gives a result.
fn closed_gap(compared: &Compared<'_>) -> Option<Refusal> {
    let (before, after) = (&compared.before.version, &compared.after.version);
    let is_long = |site: &Site| site.stack.first().is_some_and(|frame| after.facts[frame.function].loops);
    let long = after.leading_to(is_long);
    for (holder, earlier) in after.standing().filter_map(|holder| Some((holder, compared.earlier(holder)?))) {
        for site in after.facts[holder].sites.iter().filter(|site| !site.held.is_empty()) {
            let Act::Call { function, arguments, is_used: false, .. } = &site.act else { continue };
            let gives_result = arguments.iter().filter_map(Value::pointer).any(|at| at.cell().is_some());
            let Some(work) =
                compared.earlier(*function).filter(|_| !gives_result && (after.facts[*function].loops || long.contains(function)))
            else {
                continue;
            };
            for mutex in site.held.iter().map(|hold| compared.guards.name(&hold.mutex)) {
                let uses_data = || {
                    let is_held = |site: &&Site| site.held.iter().any(|hold| compared.guards.name(&hold.mutex) == mutex);
                    let guarded = before.facts[earlier].sites.iter().filter(is_held);
                    let guarded =
                        guarded.filter_map(|site| if let Act::Access { at, writes: true, .. } = &site.act { at.leaf() } else { None });
                    let mut data = compared.racing.clone();
                    data.leaves.extend(guarded);
                    let found = after.searching(&data, |search| after.walk([site].into_iter(), search));
                    found.iter().filter_map(|reached| reached.access()?.0.leaf()).any(|leaf| data.leaves.contains(&leaf))
                };
                let is_work = |site: &Site| matches!(site.act, Act::Call { function, .. } if function == work);
                if is_in_gap(compared, earlier, &is_work, mutex.as_ref()) && !uses_data() {
                    let (mutex, work) = (compared.told(mutex.as_ref()), after.code.functions[*function].name());
                    let message = format!("holds {mutex} over {work}, which the original calls unlocked, so those calls no longer overlap");
                    return Some(Refusal::new(Rule::Concurrency, message).at(after.lines(&site.stack)));
                }
            }
        }
    }
    None
}

/// The original released a mutex around a loop of input or output, and the patch keeps it.
fn transfers_in_gap(compared: &Compared<'_>) -> Option<Refusal> {
    let (before, after) = (&compared.before.version, &compared.after.version);
    let is_repeated = |version: &Version<'_>, function: FunctionId, site: &Site| {
        let (outline, block) = (version.code.functions[function].outline, site.place.0);
        let outline::End::Jump { cases, others, .. } = &outline.blocks[block as usize].end else { return false };
        let mut next = cases.iter().map(|case| case.1).chain(others.iter().copied());
        site.act == Act::Transfer && next.any(|next| successors_of(outline, next).contains(&block))
    };
    for (holder, earlier) in after.standing().filter_map(|holder| Some((holder, compared.earlier(holder)?))) {
        for site in after.facts[holder].sites.iter().filter(|site| !site.held.is_empty() && is_repeated(after, holder, site)) {
            let mut mutexes = site.held.iter().map(|hold| compared.guards.name(&hold.mutex));
            if let Some(mutex) =
                mutexes.find(|mutex| is_in_gap(compared, earlier, &|own| is_repeated(before, earlier, own), mutex.as_ref()))
            {
                let message =
                    format!("holds {} over a loop of input or output, which the original runs unlocked", compared.told(mutex.as_ref()));
                return Some(Refusal::new(Rule::Concurrency, message).at(after.lines(&site.stack)));
            }
        }
    }
    None
}

/// Whether a function of the original does some work only without a mutex, after it has locked that and before it does again.
fn is_in_gap(compared: &Compared<'_>, function: FunctionId, is_work: &dyn Fn(&Site) -> bool, mutex: Option<&Name>) -> bool {
    let version = &compared.before.version;
    let (sites, is_it) = (&version.facts[function].sites, |own: &Pointer| compared.guards.name(own).as_ref() == mutex);
    let calls = || sites.iter().filter(|site| is_work(site));
    let locks = || sites.iter().filter(|site| matches!(&site.act, Act::Acquire { hold, .. } if is_it(&hold.mutex)));
    let leads_to = |from: &Site, to: &Site| successors_of(version.code.functions[function].outline, from.place.0).contains(&to.place.0);
    let is_between =
        |call: &Site| locks().any(|lock| lock.place < call.place && leads_to(lock, call)) && locks().any(|lock| leads_to(call, lock));
    calls().all(|call| !call.held.iter().any(|hold| is_it(&hold.mutex))) && calls().any(is_between)
}
