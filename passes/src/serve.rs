//! Serves requests from other atomfix processes, working on all units of a program in parallel.
//!
//! Requests (*orders*) and answers are `model::pass`, encoded with postcard. An unreadable request is a bug in atomfix, since both sides
//! come from the same build.

use std::collections::BTreeSet;

use model::external::mutexes::added;
use model::pass::{Answer, FINISHED, GATED, HARDENED, MECHANISMS, Order, PARTS, RUST, SYMBOLS, Work};
use model::plan::Plan;
use model::weave;
use rayon::prelude::*;
use serde_bytes::{ByteBuf, Bytes};

use crate::inject::LibraryMutexes;
use crate::instrument::{Cancellation, for_thread_sanitizer};
use crate::llvm::{defined, symbols};
use crate::transform::{finish_hardened, finish_part, gate_for_overlap, gate_in_parts, harden_unit, rewrite_unit};
use crate::weave::{Survey, Weaver};
use crate::{Hooks, PassError, Transform, extract, inject, rust, transform};

/// The names of all functions that these units define.
fn own(units: &[&Bytes]) -> BTreeSet<String> {
    // One that cannot be read says so when it is transformed.
    units.par_iter().flat_map_iter(|unit| defined(unit).unwrap_or_default()).collect()
}

/// Where the threads of these units may be cancelled.
fn cancellation(units: &[&Bytes]) -> Cancellation {
    let imports: Vec<String> = units.par_iter().flat_map_iter(|unit| symbols(unit).unwrap_or_default().declared).collect();
    Cancellation::of(imports.into_iter())
}

/// Both of these for the whole program. They follow an order to transform that has only some of its units.
fn whole(rest: &[u8]) -> Option<(BTreeSet<String>, Cancellation)> {
    let (own, sets_cancel_type) = postcard::from_bytes::<Option<(_, bool)>>(rest).ok()??;
    Some((own, if sets_cancel_type { Cancellation::Asynchronous } else { Cancellation::Deferred }))
}

/// The answer to an order.
pub fn serve(order: &[u8]) -> Result<Vec<u8>, PassError> {
    added::read(&std::env::var(added::VARIABLE).unwrap_or_default());
    if let Some(order) = order.strip_prefix(weave::TAG) {
        return postcard::to_stdvec(&woven(postcard::from_bytes(order).map_err(unreadable)?)?).map_err(unwritable);
    }
    if let Some(units) = order.strip_prefix(model::memory::ORDER_SITES) {
        let units: Vec<&Bytes> = postcard::from_bytes(units).map_err(unreadable)?;
        return postcard::to_stdvec(&units.par_iter().map(|unit| extract::memory_orders::order_sites(unit)).collect::<Vec<_>>())
            .map_err(unwritable);
    }
    if let Some(units) = order.strip_prefix(model::pass::SANITIZED) {
        let units: Vec<&Bytes> = postcard::from_bytes(units).map_err(unreadable)?;
        return postcard::to_stdvec(&units.par_iter().map(|unit| for_thread_sanitizer(unit)).collect::<Vec<_>>()).map_err(unwritable);
    }
    if let Some(units) = order.strip_prefix(outline::ORDER) {
        let units: Vec<&Bytes> = postcard::from_bytes(units).map_err(unreadable)?;
        return postcard::to_stdvec(&units.par_iter().map(|unit| crate::outline::outline(unit)).collect::<Vec<_>>()).map_err(unwritable);
    }
    if let Some(crates) = order.strip_prefix(RUST) {
        let (crates, indexes) = postcard::take_from_bytes(crates).map_err(unreadable)?;
        return postcard::to_stdvec(&rust::link(&crates, postcard::from_bytes(indexes).unwrap_or_default())).map_err(unwritable);
    }
    if let Some(order) = order.strip_prefix(SYMBOLS) {
        let units: Vec<&Bytes> = postcard::from_bytes(order).map_err(unreadable)?;
        return postcard::to_stdvec(&units.par_iter().map(|unit| symbols(unit)).collect::<Vec<_>>()).map_err(unwritable);
    }
    if let Some(order) = order.strip_prefix(GATED) {
        let (own, units): (BTreeSet<String>, Vec<&Bytes>) = postcard::from_bytes(order).map_err(unreadable)?;
        let what = Transform { plan: None, hooks: Some(Hooks::Gate), own: &own };
        return postcard::to_stdvec(&units.par_iter().map(|unit| rewrite_unit(unit, &what, None, None)).collect::<Vec<_>>())
            .map_err(unwritable);
    }
    if let Some(order) = order.strip_prefix(model::overlap::ORDER) {
        let (own, sites, plan, units): (_, _, _, Vec<&Bytes>) = postcard::from_bytes(order).map_err(unreadable)?;
        let plan = parsed(plan)?;
        return postcard::to_stdvec(&units.par_iter().map(|unit| gate_for_overlap(unit, &own, plan.as_ref(), &sites)).collect::<Vec<_>>())
            .map_err(unwritable);
    }
    if let Some(units) = order.strip_prefix(PARTS) {
        let (units, rest): (Vec<&Bytes>, _) = postcard::take_from_bytes(units).map_err(unreadable)?;
        let own = whole(rest).map_or_else(|| own(&units), |(own, _)| own);
        return postcard::to_stdvec(&units.par_iter().map(|unit| gate_in_parts(unit, &own)).collect::<Vec<_>>()).map_err(unwritable);
    }
    if let Some(parts) = order.strip_prefix(FINISHED) {
        let parts: Vec<&Bytes> = postcard::from_bytes(parts).map_err(unreadable)?;
        return postcard::to_stdvec(&parts.par_iter().map(|part| finish_part(part)).collect::<Vec<_>>()).map_err(unwritable);
    }
    if let Some(order) = order.strip_prefix(HARDENED) {
        let (announces, plan, units, ways): (bool, String, Vec<&Bytes>, &str) = postcard::from_bytes(order).map_err(unreadable)?;
        let mutexes = if announces { LibraryMutexes::Announced } else { LibraryMutexes::Ignored };
        return postcard::to_stdvec(&hardened(&units, &parsed(Some(plan))?.unwrap_or_default(), mutexes, ways)).map_err(unwritable);
    }
    if let Some(order) = order.strip_prefix(MECHANISMS) {
        let Order { work, units } = postcard::from_bytes(order).map_err(unreadable)?;
        let plan = if let Work::Transform { plan, .. } = work { parsed(plan)? } else { None }.unwrap_or_default();
        return postcard::to_stdvec(&units.par_iter().map(|unit| inject::unlowered(unit, &plan)).collect::<Vec<_>>()).map_err(unwritable);
    }
    let (Order { work, units }, rest) = postcard::take_from_bytes(order).map_err(unreadable)?;
    let answer = match work {
        Work::Extract => Answer::Extracted(units.par_iter().map(|unit| extract::extract(unit)).collect()),
        Work::Transform { plan, hooks } => {
            let plan = parsed(plan)?;
            let (own, cancellation) = whole(rest).unwrap_or_else(|| (own(&units), cancellation(&units)));
            let own = if matches!(hooks, Some(Hooks::Gate | Hooks::RecordInline)) { own } else { BTreeSet::new() };
            let what = Transform { plan: plan.as_ref(), hooks, own: &own };
            let table = plan.as_ref().map(|plan| inject::lock_table(plan).map(ByteBuf::from));
            let cancellation = Some(cancellation);
            Answer::Transformed(units.par_iter().map(|unit| rewrite_unit(unit, &what, None, cancellation)).collect(), table)
        }
    };
    postcard::to_stdvec(&answer).map_err(unwritable)
}

fn hardened(units: &[&Bytes], plan: &Plan, mutexes: LibraryMutexes, ways: &str) -> Answer {
    let cancellation = cancellation(units);
    let done: Vec<_> = units.par_iter().map(|unit| harden_unit(unit, plan, cancellation, mutexes)).collect();
    let scoped = done.iter().flatten().flat_map(|(_, scoped, _)| scoped).copied().collect();
    let table = inject::table_with_scopes(plan, &scoped, &Vec::from_iter(plan.watched().map(|lock| lock.id))).map(ByteBuf::from);
    let failed = inject::Survey::default();
    let watched = inject::choose(&Vec::from_iter(done.iter().map(|unit| unit.as_ref().map_or(&failed, |(.., survey)| survey))));
    let finished = done.into_par_iter().zip(watched).map(|(unit, watched)| finish_hardened(unit?.0, plan, &scoped, &watched, ways));
    Answer::Transformed(finished.collect(), Some(table))
}

fn woven(weave::Order { pointcuts, plan, hooks, units, code, neighbors }: weave::Order) -> Result<weave::Answer, PassError> {
    // A unit that cannot be read says so when it is transformed.
    let survey = units.par_iter().filter_map(|unit| Survey::of(unit, &pointcuts).ok()).reduce(Survey::default, Survey::and);
    let (weaver, plan) = (Weaver::new(pointcuts, survey), parsed(plan)?);
    let own = own(&units.iter().chain(&neighbors).filter(|_| hooks.is_some()).map(|unit| Bytes::new(unit)).collect::<Vec<_>>());
    let what = Transform { plan: plan.as_ref(), hooks, own: &own };
    let units = units.par_iter().map(|unit| rewrite_unit(unit, &what, Some(&weaver), None)).collect();
    Ok(weave::Answer { units, code: transform(&code, &Transform { plan: None, ..what }), found: std::mem::take(&mut weaver.found()) })
}

fn parsed(plan: Option<String>) -> Result<Option<Plan>, PassError> {
    plan.map(|text| toml::from_str(&text)).transpose().map_err(|error| PassError::Internal { what: format!("no plan: {error}") })
}

fn unreadable(error: postcard::Error) -> PassError {
    PassError::Internal { what: format!("an order that cannot be read: {error}") }
}

fn unwritable(error: postcard::Error) -> PassError {
    PassError::Internal { what: format!("an answer that cannot be written: {error}") }
}
