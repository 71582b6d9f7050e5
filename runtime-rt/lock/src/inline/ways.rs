//! `__atomfix_short_NAME` takes a `Memo`, whether the call is metered, and the arguments of `__atomfix_NAME`. It returns false if it has
//! changed nothing, and the hook has to be called. `__atomfix_again_NAME` is for an access that follows another in its scope.
//!
//! A region counts once towards the next sample: at its acquire, its first access, or else its end. A sample times a whole hook, which costs
//! about as much.

use model::abi::MODE_RESUMES;

use super::memo::{Memo, NO_ENTRY};
use crate::budget::live;
use crate::budget::summary::ACTIVITY;
use crate::hooks;
use crate::interpose::take;
use crate::protocol::entry::Entry;
use crate::protocol::hold::{Bits, Frame, Origin};
use crate::protocol::lock::Lock;
use crate::scopes::hooks as scopes;

/// Counts a metered call, and returns whether it is left to the hook, which times it.
#[inline(always)]
fn is_sampled(is_metered: bool) -> bool {
    is_metered && live::is_sampled()
}

/// Whether a metered hook would have to ask for the tracking.
#[inline(always)]
fn must_ask(is_metered: bool) -> bool {
    is_metered && !ACTIVITY.is_fresh()
}

#[unsafe(no_mangle)]
extern "C" fn __atomfix_short_acquire(memo: &mut Memo, is_metered: bool, lock: &'static Lock, mode: u32, label: u32, frame: usize) -> bool {
    let origin = Origin { label, frame: Frame(frame) };
    let Some(me) = memo.prepare(Bits::passed(mode), origin) else { return false };
    let may_try = mode & MODE_RESUMES == 0 && !must_ask(is_metered) && !is_sampled(is_metered);
    may_try && memo.note(me, is_metered, &hooks::acquire_at_once(me, lock, Bits::passed(mode), origin))
}

#[unsafe(no_mangle)]
extern "C" fn __atomfix_short_release(memo: &mut Memo, _: bool, lock: &'static Lock, label: u32, frame: usize) -> bool {
    let Some((me, region)) = memo.end(Origin { label, frame: Frame(frame) }) else { return false };
    hooks::release_at_once(me, lock, region.origin, Some(region.mode))
}

#[unsafe(no_mangle)]
extern "C" fn __atomfix_short_scope_open(memo: &mut Memo, _: bool, lock: &Lock, mode: u32, label: u32, frame: usize) -> bool {
    let origin = Origin { label, frame: Frame(frame) };
    let Some(me) = memo.prepare(Bits::passed(mode), origin) else { return false };
    memo.note(me, false, &scopes::open_at_once(me, lock, Bits::passed(mode), origin))
}

#[unsafe(no_mangle)]
extern "C" fn __atomfix_short_scope_close(memo: &mut Memo, is_metered: bool, lock: &Lock, label: u32, frame: usize) -> bool {
    let Some((me, region)) = memo.end(Origin { label, frame: Frame(frame) }) else { return false };
    !is_sampled(is_metered && region.entry == NO_ENTRY) && scopes::close_at_once(me, lock, region.origin, Some(region.mode))
}

#[unsafe(no_mangle)]
extern "C" fn __atomfix_short_scope_lock(memo: &mut Memo, is_metered: bool, lock: &'static Lock, address: usize, mode: u32) -> bool {
    let Some((me, region)) = memo.region() else { return false };
    if must_ask(is_metered) || is_sampled(is_metered) {
        return false;
    }
    let short = scopes::lock_at_once(me, lock, address, Bits::passed(mode), Some(region.mode));
    region.note(address, short);
    memo.note(me, is_metered, &short)
}

#[unsafe(no_mangle)]
extern "C" fn __atomfix_again_scope_lock(memo: &mut Memo, is_metered: bool, _: &Lock, address: usize, mode: u32) -> bool {
    let Some((me, region)) = memo.region() else { return false };
    let is_enough = Bits::passed(mode).is_read() || !region.entry.is_shared();
    Entry::share_line(address, region.address) && is_enough && region.stands(me) && !is_sampled(is_metered)
}

/// # Safety
/// As the hook.
#[unsafe(no_mangle)]
unsafe extern "C" fn __atomfix_short_scope_take(memo: &mut Memo, is_metered: bool, lock: &'static Lock, address: usize) -> bool {
    let Some((me, region)) = memo.region() else { return false };
    if is_sampled(is_metered) {
        return false;
    }
    // SAFETY: the caller's address.
    let short = unsafe { take::take_at_once(me, lock, address, Some(region.mode)) };
    region.note(address, short);
    memo.note(me, is_metered, &short)
}

#[unsafe(no_mangle)]
extern "C" fn __atomfix_again_scope_take(memo: &mut Memo, is_metered: bool, _: &Lock, address: usize) -> bool {
    let Some((me, region)) = memo.region() else { return false };
    address == region.address && region.stands(me) && !is_sampled(is_metered)
}
