//! All constants that decide whether a precaution is on. Times are in nanoseconds.

use model::budget::PERCENT;

/// The share of the wall time that all precautions may cost together, in millionths, if neither the plan nor an option names one.
pub(super) const BUDGET: u64 = 5 * PERCENT;
/// The budget of so long a time may be spent at once. It is also the length of the first pause.
pub(super) const WINDOW: u64 = 100_000_000;
/// A pause that soon follows another is twice as long, up to so many times.
pub(super) const DOUBLINGS: u16 = 7;
/// The longest wait for a precaution with no known fault, or for the owner of a mutex.
pub(super) const PATIENCE: u64 = 1_000_000;
/// The same where the wait may turn out to be a meeting. A region that lasts longer may be waiting for that thread.
pub(super) const MEETING: u64 = 50_000_000;
/// What a hook counts that begins a region, locks something or reports a use, with its part of the region's end.
pub(super) const HOOK_PRICE: u64 = 10;
/// What a lock call of the program counts while the runtime tracks those.
pub(super) const TRACKING_PRICE: u64 = 3;
/// The tracking ends once no hook has asked for it for so long.
pub(super) const TRACKING: u64 = 2_000_000;
/// One in about so many hooks of a thread charges for all.
pub(super) const HOOKS: u32 = 128;
/// One in so many lock calls of a thread charges for all, and resumes the precautions that are due.
pub(super) const LOCK_CALLS: u32 = 1024;
