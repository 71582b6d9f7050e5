//! The short ways of a lock by type under loom, as hardened code has them inline, while another thread ends the bias.

use std::sync::atomic::{AtomicU32, Ordering::Relaxed};

use atomfix_rt_lock::protocol::hold::{Bits, Frame, Origin};
use atomfix_rt_lock::protocol::leave::tell;
use atomfix_rt_lock::protocol::short::{Short, acquire, release, retreat};
use model::pair::Mode::{self, R, U, X};

use super::{World, biased, explore, light};

pub(super) const ORIGIN: Origin = Origin { label: 1, frame: Frame(1) };

/// A bit for each way in which a region has gone, in any execution.
static SEEN: AtomicU32 = AtomicU32::new(0);

/// The caller `knows` the mode where hardened code does, and not where the hook releases.
fn region(w: World, slot: u16, mode: Mode, knows: fn(Bits) -> Option<Bits>) {
    let (me, bits) = (w.me(slot), Bits::of(mode));
    let way = match acquire(me, w.lock, bits, ORIGIN) {
        Short::Closed => {
            w.region(slot, mode);
            0
        }
        Short::Unfinished(()) => {
            retreat(me, w.lock, bits);
            w.region(slot, mode);
            1
        }
        Short::Done(()) => {
            w.touch(mode);
            match release(me, w.lock, ORIGIN, knows(bits)) {
                Short::Closed => panic!("it has that entry"),
                Short::Done(_) => 2,
                Short::Unfinished(bits) => {
                    tell(me, w.lock, bits.mode(), me.thread.only_ticket());
                    3
                }
            }
        }
    };
    SEEN.fetch_or(1 << way, Relaxed);
}

#[test]
fn a_short_way_excludes_others_wherever_its_bias_ends() {
    explore(biased, [|w, s| region(w, s, X, Some), |w, s| w.region(s, X)]);
    assert_eq!(SEEN.load(Relaxed) | 1, 0b1111, "the bias ends within the acquire, within the region, and after it");
    explore(biased, [|w, s| region(w, s, X, |_| None), |w, s| w.region(s, R)]);
    explore(biased, [|w, s| region(w, s, U, Some), |w, s| w.region(s, X)]);
    explore(biased, [|w, s| [X, R].into_iter().for_each(|mode| region(w, s, mode, Some)), |w, s| w.region(s, X)]);
    explore(light, [|w, s| region(w, s, R, Some), |w, s| w.region(s, X)]);
}
