//! Traces a sample of a test's calls: the first few of each site, and then ever fewer.

use model::event::Range;
use model::ids::SiteKey;
use model::overlap::{CallId, Mark};

use super::site::{Site, VALUE_IN_MEMORY, pointer};
use crate::engine::points::fast_forward;
use crate::engine::record::follower::Follower;
use crate::engine::runtime::heap;
use crate::engine::runtime::instance::{Engine, Stop};
use crate::sys::{call, text};

const FIRST_CALLS: u32 = 8;
/// So many accesses and calls are looked at in all. One call may use a share of what is left, and at least a fixed number.
const MOST_SAMPLED: u32 = 16_000_000;
const SHARES: u32 = 32;
const LEAST_OF_CALL: u32 = 5_000;
/// The survey ends after so many records, or nanoseconds of processor time. Each pair runs the test up to its call again.
const MOST_RECORDS: usize = 1_000_000;
const MOST_TIME: u64 = 2_000_000_000;

/// Returns the token for [`end`]: what the enclosing call may still trace.
pub(crate) fn begin(engine: &Engine, site: &Site, (operands, stack): (usize, usize)) -> u64 {
    let call = site.count();
    end_at_limit(engine, call);
    let outer = open(engine, call, stack).into();
    // Containers tend to grow just after a power of two.
    if call.number > FIRST_CALLS && !(call.number - 1).is_power_of_two() {
        allow(engine, 0);
        return outer;
    }
    for (operand, [kind, length]) in (0..site.operands).zip(site.shapes).filter(|(_, [kind, _])| *kind != 0) {
        let address = pointer(operands, operand);
        if is_object(address) {
            let variable = || engine.aside(|| engine.libraries.own_variables.rest_in_any_file(address));
            if let Some(length) = (length == 0 && !heap::owns(address)).then(variable).flatten() {
                engine.mark(Mark::Statics(Range { address, length }));
            }
            engine.mark(Mark::Argument { operand, memory: Range { address, length }, is_value: kind == VALUE_IN_MEMORY });
        }
    }
    outer
}

pub(crate) fn end(engine: &Engine, site: &Site, token: u64, result: u64) {
    close(engine, site, result);
    allow(engine, u32::try_from(token).unwrap_or(0));
}

/// Before a call: ends a survey that has used up its records or its time.
pub(super) fn end_at_limit(engine: &Engine, call: CallId) {
    let now = || call::time_by(libc::CLOCK_THREAD_CPUTIME_ID);
    if engine.follow(|follower| follower.survey_began.is_none()) == Some(true) {
        engine.follow(|follower| follower.survey_began = Some(now()));
        mark_statics(engine);
    }
    // The clock costs a system call, so a hot site reads it at ever fewer calls: at 128 in each doubling.
    let reads_clock = call.number.is_multiple_of(1 << call.number.ilog2().saturating_sub(7));
    let is_late = |began: u64| reads_clock && now().saturating_sub(began) > MOST_TIME;
    if engine.follow(|follower| follower.records.len() > MOST_RECORDS || follower.survey_began.is_some_and(is_late)) == Some(true) {
        engine.mark(Mark::Enough);
        engine.leave_for_good(Stop::Exited(0));
    }
}

/// Begins to trace a call. Returns what the enclosing call may still trace.
pub(super) fn open(engine: &Engine, call: CallId, stack: usize) -> u32 {
    engine.mark(Mark::Begins { call, stack: stack as u64 });
    let left = MOST_SAMPLED.saturating_sub(engine.follow(|follower| follower.sampled).unwrap_or(0));
    allow(engine, LEAST_OF_CALL.max(left / SHARES))
}

pub(super) fn close(engine: &Engine, site: &Site, result: u64) {
    allow(engine, 0);
    engine.mark(Mark::Returns { site: SiteKey(site.key), gives_object: site.returns_pointer() && is_object(result) });
}

pub(super) fn allow(engine: &Engine, records: u32) -> u32 {
    if records > 0 {
        fast_forward::end(engine);
    }
    engine.follow(Follower::settle);
    engine.follow(|follower| follower.thread(engine.current()).sample.allow(records)).unwrap_or(0)
}

/// Callers also pass small numbers as pointers.
fn is_object(address: u64) -> bool {
    (1 << 16..1 << 47).contains(&address) && !text::is_constant(address) && !text::is_code(address)
}

fn mark_statics(engine: &Engine) {
    text::each_object(&mut |object| {
        for header in text::headers(object).iter().filter(|header| header.p_type == libc::PT_LOAD && header.p_flags & libc::PF_W != 0) {
            let length = u32::try_from(header.p_memsz).unwrap_or(u32::MAX);
            engine.mark(Mark::Statics(Range { address: object.dlpi_addr + header.p_vaddr, length }));
        }
    });
}
