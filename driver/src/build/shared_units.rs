//! Instruments each unit separately and caches it. A unit that several programs link, or that an edit or a plan does not affect, is
//! transformed only once.
//!
//! The result depends on only two facts about the rest of the program: which of the unit's declared functions it defines, and whether any
//! unit allows asynchronous cancellation.

use std::collections::BTreeSet;

use capture::Unit;
use capture::cache::Cache;
use inference::overlap::code::returns_static;
use model::external::SETS_CANCEL_TYPE;
use model::ids::SiteKey;
use model::overlap::ORDER;
use model::pass::{Hooks, SYMBOLS, Symbols, Transformed};
use model::plan::Plan;
use model::program::Module;

use super::parts;
use super::units::{self, ByOriginal, Whole, bitcode_of, cached, cached_in, exchange, extract, in_units, order, own_version};
use crate::base::error::Failure;
use crate::project::plan_text;

/// All units of one program, with hooks and a plan's locks; and what defines the locks.
pub(super) fn hooked<'u>(
    units: &[&'u Unit],
    plan: Option<&Plan>,
    hooks: Hooks,
    cache: &Cache,
) -> Result<(ByOriginal<'u>, Option<Vec<u8>>), Failure> {
    // A lone unit changes with every edit, so there is nothing to keep.
    if let [unit] = units {
        return match (plan, hooks) {
            (None, Hooks::Gate) => Ok((parts::gated(units, None, cache)?.into_iter().map(|done| (&*unit.bitcode, done)).collect(), None)),
            _ => units::transform(units, plan, Some(hooks)),
        };
    }
    let program = Program::of(units, cache)?;
    if plan.is_none() {
        return Ok((program.unplanned(|_| true, hooks)?, None));
    }
    let is_planned = planned(&extract(units, cache)?, plan);
    let chosen: Vec<&Unit> = (0..units.len()).filter(|&unit| is_planned[unit]).map(|unit| units[unit]).collect();
    let (mut done, table) = units::transform_within(&chosen, Some(&program.whole), plan, Some(hooks))?;
    done.extend(program.unplanned(|unit| !is_planned[unit], hooks)?);
    Ok((done, table))
}

/// The gate's hooks, wrappers around the calls at these sites, and a plan's locks. Other units are those of any gated build,
/// unless they use a static buffer of the C library.
pub(super) fn wrapping<'u>(
    units: &[&'u Unit],
    sites: &BTreeSet<SiteKey>,
    plan: Option<&Plan>,
    cache: &Cache,
) -> Result<ByOriginal<'u>, Failure> {
    let (program, modules) = (Program::of(units, cache)?, extract(units, cache)?);
    let is_planned = planned(&modules, plan);
    let has_calls = |unit: usize| {
        let mut nodes = modules[unit].functions.iter().flat_map(|function| &function.nodes);
        nodes.any(|node| node.site.is_some_and(|site| sites.contains(&site)) || returns_static(node))
    };
    let wrapped = |is_chosen: &dyn Fn(usize) -> bool, plan: Option<String>| {
        program.transformed(is_chosen, &order(ORDER, &(sites, &plan)), &|missing| {
            in_units(missing, exchange(order(ORDER, &(&program.whole.defined, sites, &plan, bitcode_of(missing))))?)
        })
    };
    let mut done = program.unplanned(|unit| !is_planned[unit] && !has_calls(unit), Hooks::Gate)?;
    done.extend(wrapped(&|unit| !is_planned[unit] && has_calls(unit), None)?);
    done.extend(wrapped(&|unit| is_planned[unit], plan.map(plan_text))?);
    Ok(done)
}

/// For each unit, whether the plan may change it.
fn planned(modules: &[Module], plan: Option<&Plan>) -> Vec<bool> {
    let planned: BTreeSet<_> = plan.iter().flat_map(|plan| &plan.locks).flat_map(|lock| lock.functions()).collect();
    let is_everywhere = plan.is_some_and(|plan| !(plan.blocking.is_empty() && plan.endings.is_empty() && plan.memory_orders.is_empty()));
    modules.iter().map(|module| is_everywhere || module.functions.iter().any(|function| planned.contains(&function.key))).collect()
}

/// Has the passes transform these units.
type Ask<'a> = &'a dyn Fn(&[&Unit]) -> Result<Vec<Transformed>, Failure>;

struct Program<'a, 'u> {
    units: &'a [&'u Unit],
    symbols: Vec<Symbols>,
    whole: Whole,
    cache: &'a Cache,
}

impl<'a, 'u> Program<'a, 'u> {
    fn of(units: &'a [&'u Unit], cache: &'a Cache) -> Result<Self, Failure> {
        let symbols: Vec<Symbols> = cached(units, cache, SYMBOLS, |missing| exchange(order(SYMBOLS, &bitcode_of(missing))))?;
        let whole = Whole {
            defined: symbols.iter().flat_map(|symbols| &symbols.defined).cloned().collect(),
            sets_cancel_type: symbols.iter().flat_map(|symbols| &symbols.declared).any(|name| name == SETS_CANCEL_TYPE),
        };
        Ok(Self { units, symbols, whole, cache })
    }

    /// Some of its units with hooks alone.
    fn unplanned(&self, is_chosen: impl Fn(usize) -> bool, hooks: Hooks) -> Result<ByOriginal<'u>, Failure> {
        self.transformed(&is_chosen, &order(&[], &hooks), &|missing| {
            if hooks == Hooks::Gate {
                return parts::gated(missing, Some(&self.whole), self.cache);
            }
            let mut done = units::transform_within(missing, Some(&self.whole), None, Some(hooks))?.0;
            Ok(missing.iter().filter_map(|unit| done.remove(&*unit.bitcode)).collect())
        })
    }

    /// Some of its units, from the cache if it has them under this `kind`.
    fn transformed(&self, is_chosen: &dyn Fn(usize) -> bool, kind: &[u8], ask: Ask<'_>) -> Result<ByOriginal<'u>, Failure> {
        let version = own_version();
        let with_entry = |unit: usize| {
            let resolved = self.symbols[unit].declared.iter().map(|name| self.whole.defined.contains(name));
            let rest: Vec<u8> = resolved.chain([self.whole.sets_cancel_type]).map(u8::from).collect();
            (self.units[unit], self.cache.entry(&[kind, version.as_bytes(), &rest, &self.units[unit].bitcode]))
        };
        let (units, entries): (Vec<_>, Vec<_>) = (0..self.units.len()).filter(|&unit| is_chosen(unit)).map(with_entry).unzip();
        Ok(units.iter().map(|unit| &*unit.bitcode).zip(cached_in(&units, &entries, ask)?).collect())
    }
}
