//! Serves requests from other atomfix processes, working on all units of a program in parallel.
//!
//! Requests (*orders*) and answers are `model::pass`, encoded with postcard. An unreadable request is a bug in atomfix, since both sides
//! come from the same build.

use std::collections::BTreeSet;

use model::external::mutexes::added;
use model::memory::ORDER_SITES;
use model::pass::{Answer, FINISHED, Facts, HARDENED, MECHANISMS, NEWER, Order, PARTS, RUST, SANITIZED, SYMBOLS, Shipped, Work};
use model::plan::Plan;
use model::weave;
use rayon::prelude::*;
use serde::{Deserialize, Serialize};
use serde_bytes::{ByteBuf, Bytes};

use crate::instrument::{Cancellation, for_thread_sanitizer};
use crate::llvm::{NewerLlvm, symbols};
use crate::transform::{Extras, finish_hardened, finish_part, gate_for_overlap, gate_in_parts, harden_unit, rewrite_unit};
use crate::weave::{Survey, Weaver};
use crate::{Hooks, PassError, Transform, extract, inject, rust, transform};

/// The names of all functions that these units define.
fn own(units: &[&Bytes]) -> BTreeSet<String> {
    // One that cannot be read says so when it is transformed.
    units.par_iter().flat_map_iter(|unit| symbols(unit).unwrap_or_default().defined).collect()
}

/// Where the threads of these units may be cancelled.
fn cancellation(units: &[&Bytes]) -> Cancellation {
    let imports: Vec<String> = units.par_iter().flat_map_iter(|unit| symbols(unit).unwrap_or_default().declared).collect();
    Cancellation::of(imports.into_iter())
}

/// The functions of the whole program, and whether it sets the type of cancellation. It follows an order that has only some of its units.
type Whole = Option<(BTreeSet<String>, bool)>;

/// The answer to an order.
pub fn serve(order: &[u8]) -> Result<Vec<u8>, PassError> {
    added::read(&std::env::var(added::VARIABLE).unwrap_or_default());
    match order {
        _ if let Some(order) = order.strip_prefix(weave::TAG) => write(&woven(read(order)?)?),
        _ if let Some(units) = order.strip_prefix(ORDER_SITES) => each(read(units)?, extract::memory_orders::order_sites),
        _ if let Some(units) = order.strip_prefix(SANITIZED) => each(read(units)?, for_thread_sanitizer),
        _ if let Some(units) = order.strip_prefix(outline::ORDER) => each(read(units)?, crate::outline::outline),
        _ if let Some(units) = order.strip_prefix(SYMBOLS) => each(read(units)?, symbols),
        _ if let Some(parts) = order.strip_prefix(FINISHED) => each(read(parts)?, finish_part),
        _ if let Some(order) = order.strip_prefix(NEWER) => {
            let (library, modules) = read(order)?;
            let newer = NewerLlvm::load(library)?;
            each(modules, |module| rust::convert(&newer, module))
        }
        _ if let Some(crates) = order.strip_prefix(RUST) => {
            let (crates, indexes) = postcard::take_from_bytes(crates).map_err(unreadable)?;
            write(&rust::link(&crates, read(indexes).unwrap_or_default()))
        }
        _ if let Some(order) = order.strip_prefix(model::overlap::ORDER) => {
            let (own, sites, plan, units) = read(order)?;
            let plan = parsed(plan)?;
            each(units, |unit| gate_for_overlap(unit, &own, plan.as_ref(), &sites))
        }
        _ if let Some(order) = order.strip_prefix(PARTS) => {
            let (units, whole): (Vec<&Bytes>, Whole) = read(order)?;
            let own = whole.map_or_else(|| own(&units), |(own, _)| own);
            each(units, |unit| gate_in_parts(unit, &own))
        }
        _ if let Some(order) = order.strip_prefix(HARDENED) => {
            let (announces, plan, units, others): (bool, String, Vec<&Bytes>, Facts) = read(order)?;
            write(&hardened(&units, &parsed(Some(plan))?.unwrap_or_default(), announces, others))
        }
        _ if let Some(order) = order.strip_prefix(MECHANISMS) => {
            let Order { work, units } = read(order)?;
            let plan = if let Work::Transform { plan, .. } = work { parsed(plan)? } else { None }.unwrap_or_default();
            each(units, |unit| inject::unlowered(unit, &plan))
        }
        _ => write(&worked(read(order)?)?),
    }
}

fn worked((Order { work, units }, whole): (Order<'_>, Whole)) -> Result<Answer, PassError> {
    let Work::Transform { plan, hooks } = work else {
        return Ok(Answer::Extracted(units.par_iter().map(|unit| extract::extract(unit)).collect()));
    };
    let (own, cancellation) = match whole {
        Some((own, true)) => (own, Cancellation::Asynchronous),
        Some((own, false)) => (own, Cancellation::Deferred),
        None => (own(&units), cancellation(&units)),
    };
    let (plan, own) = (parsed(plan)?, if matches!(hooks, Some(Hooks::Gate | Hooks::RecordInline)) { own } else { BTreeSet::new() });
    let what = Transform { plan: plan.as_ref(), hooks, own: &own };
    let table = plan.as_ref().map(|plan| inject::lock_table(plan).map(ByteBuf::from));
    let rewrite = |unit: &&Bytes| rewrite_unit(unit, &what, Extras { cancellation: Some(cancellation), ..Extras::default() });
    Ok(Answer::Transformed(units.par_iter().map(rewrite).collect(), table))
}

fn hardened(units: &[&Bytes], plan: &Plan, announces_mutexes: bool, others: Facts) -> impl Serialize {
    let sets = Vec::from_iter(units.iter().map(|unit| cancellation(&[unit]) == Cancellation::Asynchronous));
    let cancellation = if others.sets_cancel_type || sets.contains(&true) { Cancellation::Asynchronous } else { Cancellation::Deferred };
    let harden = |(unit, sets_cancel_type): (&&Bytes, bool)| -> Result<Shipped, PassError> {
        harden_unit(unit, plan, cancellation, announces_mutexes).map(|(done, scoped)| (done, Facts { sets_cancel_type, scoped }))
    };
    let done: Vec<_> = units.par_iter().zip(sets).map(harden).collect();
    let all = done.iter().flatten().fold(others, |all, (_, own)| all.and(own));
    let finished = done.into_par_iter().map(|unit| unit.and_then(|(done, own)| Ok((finish_hardened(done, plan, &all.scoped)?, own))));
    (finished.collect::<Vec<_>>(), all.clone(), inject::table_with_scopes(plan, &all.scoped).map(ByteBuf::from))
}

fn woven(weave::Order { pointcuts, plan, hooks, units, code, neighbors }: weave::Order) -> Result<weave::Answer, PassError> {
    // A unit that cannot be read says so when it is transformed.
    let survey = units.par_iter().filter_map(|unit| Survey::of(unit, &pointcuts).ok()).reduce(Survey::default, Survey::and);
    let (weaver, plan) = (Weaver::new(pointcuts, survey), parsed(plan)?);
    let own = own(&units.iter().chain(&neighbors).filter(|_| hooks.is_some()).map(|unit| Bytes::new(unit)).collect::<Vec<_>>());
    let what = Transform { plan: plan.as_ref(), hooks, own: &own };
    // All units of a file with monitors come here, with no word on whether a repair needs this.
    let announces_mutexes = hooks.is_none() && plan.is_some();
    let rewrite = |unit: &ByteBuf| rewrite_unit(unit, &what, Extras { weaver: Some(&weaver), announces_mutexes, ..Extras::default() });
    let units = units.par_iter().map(rewrite).collect();
    Ok(weave::Answer { units, code: transform(&code, &Transform { plan: None, ..what }), found: std::mem::take(&mut weaver.found()) })
}

fn parsed(plan: Option<String>) -> Result<Option<Plan>, PassError> {
    plan.map(|text| toml::from_str(&text)).transpose().map_err(|error| PassError::Internal { what: format!("no plan: {error}") })
}

fn unreadable(error: impl std::fmt::Display) -> PassError {
    PassError::Internal { what: format!("an order that cannot be read: {error}") }
}

fn read<'a, T: Deserialize<'a>>(order: &'a [u8]) -> Result<T, PassError> {
    postcard::from_bytes(order).map_err(unreadable)
}

fn write(answer: &impl Serialize) -> Result<Vec<u8>, PassError> {
    postcard::to_vec(answer).map_err(|error| PassError::Internal { what: format!("an answer that cannot be written: {error}") })
}

/// The answer that has a result for each unit.
fn each<T: Serialize + Send>(units: Vec<&Bytes>, work: impl Fn(&[u8]) -> T + Sync) -> Result<Vec<u8>, PassError> {
    write(&units.into_par_iter().map(|unit| work(unit)).collect::<Vec<_>>())
}
