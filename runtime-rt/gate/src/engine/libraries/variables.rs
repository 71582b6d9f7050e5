//! Globals that expose libc's static state (`environ`, `optind`, `timezone`). A call that uses that state counts as accessing them too.
//!
//! Not tracked: the memory that they point to.

use core::sync::atomic::AtomicU64;
use core::sync::atomic::Ordering::Relaxed;

use model::event::Range;
use model::external::kept::Kept;

use crate::sys::text;

/// Where they are, in the order in which `Kept::shown` has them; 0 where there is none.
static PLACES: [AtomicU64; 16] = [const { AtomicU64::new(0) }; 16];

/// The address of `__libc_single_threaded`, which libstdc++'s inline code reads before every change of a reference count.
static SINGLE_THREADED: AtomicU64 = AtomicU64::new(0);

/// All of them, by what they show.
fn all() -> impl Iterator<Item = (Kept, (&'static core::ffi::CStr, u32))> {
    Kept::shown().flat_map(|kept| kept.variables().iter().map(move |variable| (kept, *variable)))
}

/// Before the program begins.
pub(crate) fn look() {
    SINGLE_THREADED.store(text::address(c"__libc_single_threaded").unwrap_or(0), Relaxed);
    for ((_, (name, _)), place) in all().zip(&PLACES) {
        place.store(text::address(name).unwrap_or(0), Relaxed);
    }
}

/// Those that show what has this number.
pub(crate) fn that_show(kept: u8) -> impl Iterator<Item = Range> {
    let shown = all().zip(&PLACES).filter(move |((shown, _), _)| *shown as u8 == kept);
    shown.map(|((_, (_, length)), place)| Range { address: place.load(Relaxed), length }).filter(|range| range.address != 0)
}

/// The variables of the C library that programs access by name, in no order.
pub(super) fn exported() -> impl Iterator<Item = Range> {
    let shown = all().zip(&PLACES).map(|((_, (_, length)), place)| (place, length));
    shown.chain([(&SINGLE_THREADED, 1)]).map(|(place, length)| Range { address: place.load(Relaxed), length })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_has_a_place() {
        assert!(all().count() <= PLACES.len());
    }
}
