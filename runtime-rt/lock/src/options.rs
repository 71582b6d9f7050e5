//! Options: read once before `main` from `ATOMFIX_OPTIONS`, and from nowhere when the process has more rights than its user.
//!
//! | option | meaning |
//! |---|---|
//! | `stats=1` | print counters at exit, to standard error or the log |
//! | `stats=json`, `stats_every=SECONDS` | print them as JSON; print them while the process runs too (`start` handles them) |
//! | `log=FILE` | append them to this file, and a line whenever a lock steps back or is pinned |
//! | `inspect_ms=N` | the inspection interval, 100 if not given |
//! | `sandbox=1` | read no clock of a thread (`start` handles it) |
//! | `max_overhead=PERCENT`, `max_overhead=none` | the budget of precautions (`start` handles it) |
//! | `promote=0` | no precaution is pinned (`start` handles it) |
//! | `flicker=1` | for testing: precautions pause and resume at random, all the time (`start` handles it) |
//! | `off=1` | no lock does anything |
//! | `off=LOCK` | this one does not: one of its variables, or `lockN` |
//!
//! They are joined by `:`; a double one belongs to a C++ name. What is not understood is warned of, and skipped.

use core::ffi::CStr;
use core::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use model::budget::{PERCENT, UNLIMITED};

use crate::sys::clock::Nanoseconds;

/// The inspection interval when none is given.
const INSPECT_MS: u64 = 100;

static INSPECT: AtomicU64 = AtomicU64::new(INSPECT_MS);
static STATISTICS: AtomicBool = AtomicBool::new(false);

/// One option.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Setting<'a> {
    /// Whether to print counters.
    Statistics(bool),
    /// Where to.
    Log(&'a [u8]),
    /// The inspection interval in milliseconds.
    Inspect(u64),
    /// Whether every lock is off.
    Off(bool),
    /// This lock is off.
    OffLock(&'a [u8]),
    /// Not understood.
    Unknown(&'a [u8]),
}

/// The options in a text.
pub fn parse(text: &[u8]) -> impl Iterator<Item = Setting<'_>> {
    let mut rest = text;
    core::iter::from_fn(move || {
        while !rest.is_empty() {
            let (option, after) = split(rest);
            rest = after;
            if !option.is_empty() {
                return Some(setting(option));
            }
        }
        None
    })
}

/// Splits at the first single `:`.
fn split(text: &[u8]) -> (&[u8], &[u8]) {
    let mut at = 0;
    loop {
        match (text.get(at), text.get(at + 1)) {
            (None, _) => return (text, &[]),
            (Some(b':'), Some(b':')) => at += 2,
            (Some(b':'), _) => {
                let (option, rest) = text.split_at_checked(at).unwrap_or((text, &[]));
                return (option, rest.get(1..).unwrap_or_default());
            }
            _ => at += 1,
        }
    }
}

fn setting(option: &[u8]) -> Setting<'_> {
    let after = |key: &[u8]| value_of(option, key);
    let understood = if let Some(value) = after(b"stats=") {
        truth(value).map(Setting::Statistics)
    } else if let Some(value) = after(b"log=").filter(|value| !value.is_empty()) {
        Some(Setting::Log(value))
    } else if let Some(value) = after(b"inspect_ms=") {
        number(value).filter(|&value| value > 0).map(Setting::Inspect)
    } else {
        let off = |value| truth(value).map_or(Setting::OffLock(value), Setting::Off);
        after(b"off=").filter(|value| !value.is_empty()).map(off)
    };
    understood.unwrap_or(Setting::Unknown(option))
}

/// What follows a key in an option.
#[inline(never)]
pub(crate) fn value_of<'a>(option: &'a [u8], key: &[u8]) -> Option<&'a [u8]> {
    option.strip_prefix(key)
}

#[inline(never)]
fn truth(value: &[u8]) -> Option<bool> {
    match value {
        b"0" => Some(false),
        b"1" => Some(true),
        _ => None,
    }
}

#[inline(never)]
pub(crate) fn number(value: &[u8]) -> Option<u64> {
    if value.is_empty() {
        return None;
    }
    value.iter().try_fold(0_u64, |number, byte| {
        let digit = byte.checked_sub(b'0').filter(|&digit| digit < 10)?;
        number.checked_mul(10)?.checked_add(u64::from(digit))
    })
}

/// A value of `max_overhead=` in millionths: `none`, or percent with any decimals and an optional `%`.
pub(crate) fn budget(value: &[u8]) -> Option<u64> {
    if value == b"none" {
        return Some(UNLIMITED);
    }
    let mut parts = value.strip_suffix(b"%").unwrap_or(value).splitn(2, |&byte| byte == b'.');
    let whole = number(parts.next()?)?.checked_mul(PERCENT)?;
    let Some(decimals) = parts.next() else { return Some(whole) };
    let digits = decimals.iter().zip([1000, 100, 10, 1]).map(|(digit, worth)| u64::from(digit.wrapping_sub(b'0')) * worth);
    whole.checked_add(digits.sum()).filter(|_| !decimals.is_empty() && decimals.iter().all(u8::is_ascii_digit))
}

/// Puts a setting into force. The locks and the log are `start`'s part.
pub fn set(setting: Setting<'_>) {
    match setting {
        Setting::Statistics(on) => STATISTICS.store(on, Ordering::Relaxed),
        Setting::Inspect(milliseconds) => INSPECT.store(milliseconds, Ordering::Relaxed),
        Setting::Log(_) | Setting::Off(_) | Setting::OffLock(_) | Setting::Unknown(_) => {}
    }
}

/// The value of `ATOMFIX_OPTIONS` in an environment. It must not be kept: a program that sets its title overwrites these strings.
///
/// # Safety
/// `environment` is the null-terminated array of zero-terminated strings that the process was started with.
#[must_use]
pub unsafe fn find<'a>(environment: *const *const core::ffi::c_char) -> Option<&'a [u8]> {
    let mut at = environment;
    loop {
        // SAFETY: not beyond the terminator, where the loop ends.
        let entry = unsafe { at.read() };
        if entry.is_null() {
            return None;
        }
        // SAFETY: entries are zero-terminated.
        let entry = unsafe { CStr::from_ptr(entry) }.to_bytes();
        let value = entry.strip_prefix(model::abi::ENV_OPTIONS.as_bytes()).and_then(|rest| rest.strip_prefix(b"="));
        if value.is_some() {
            return value;
        }
        // SAFETY: the entry was not the terminator, so there is a next one.
        at = unsafe { at.add(1) };
    }
}

/// Whether counters are to be printed.
#[must_use]
pub fn statistics() -> bool {
    STATISTICS.load(Ordering::Relaxed)
}

/// How long a waiter waits before it inspects the holders.
#[must_use]
pub fn inspection() -> Nanoseconds {
    Nanoseconds::milliseconds(INSPECT.load(Ordering::Relaxed))
}

#[cfg(test)]
mod tests {
    use std::vec::Vec;

    use super::Setting::{Inspect, Log, Off, OffLock, Statistics, Unknown};
    use super::{budget, parse};

    #[test]
    fn a_budget_is_a_percentage_or_none() {
        for (text, millionths) in [("5", 50_000), ("0", 0), ("2.5%", 25_000), ("0.123456", 1234), ("250", 2_500_000), ("none", u64::MAX)] {
            assert_eq!(budget(text.as_bytes()), Some(millionths), "{text}");
        }
        for text in ["", "%", "-1", "5.", ".5", "1.2.3", "1e3", "five", "5 ", "99999999999999999"] {
            assert_eq!(budget(text.as_bytes()), None, "{text}");
        }
    }

    #[test]
    fn options_are_understood_or_named() {
        let cases: &[(&[u8], &[super::Setting<'_>])] = &[
            (b"", &[]),
            (b"stats=1", &[Statistics(true)]),
            (b"stats=1:log=/tmp/a b", &[Statistics(true), Log(b"/tmp/a b")]),
            (b":inspect_ms=25:", &[Inspect(25)]),
            (b"off=1:off=0", &[Off(true), Off(false)]),
            (b"off=ns::counter:off=lock3", &[OffLock(b"ns::counter"), OffLock(b"lock3")]),
            (
                b"stat=1:stats=2:inspect_ms=x:inspect_ms=:log=:off",
                &[
                    Unknown(b"stat=1"),
                    Unknown(b"stats=2"),
                    Unknown(b"inspect_ms=x"),
                    Unknown(b"inspect_ms="),
                    Unknown(b"log="),
                    Unknown(b"off"),
                ],
            ),
            (b"inspect_ms=99999999999999999999", &[Unknown(b"inspect_ms=99999999999999999999")]),
        ];
        for (text, expected) in cases {
            assert_eq!(parse(text).collect::<Vec<_>>(), *expected, "{}", text.escape_ascii());
        }
    }
}
