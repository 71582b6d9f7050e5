//! The hooks for mutexes that libraries implement themselves, and for OpenMP events (`model::notice`).
//!
//! The library's mutex code still runs, but a thread first takes a modeled lock at the same address. So threads wait in the model, and
//! searches and reports see a mutex. When a thread waits for anything else, it releases these modeled locks, since the library may have
//! unlocked the real ones.

use explorer::protocol::page::Note;
use model::event::Range;
use model::ids::SiteKey;
use model::notice::{BEHIND, Notice};
use model::pair::Rw;

use crate::engine::host::control;
use crate::engine::libraries::handed::nowhere;
use crate::engine::points::prebuilt;
use crate::engine::runtime::fiber::LibraryHold;
use crate::engine::runtime::instance::{Engine, installed, running};
use crate::gate::ask::{Ask, Until};
use crate::gate::lock::LockKind;
use crate::gate::objects::STAND_IN;
use crate::interpose::export;
use crate::sys::given;

/// What stands for the work that OpenMP's runtime has yet to hand out.
const WORK: u64 = 1 << 16;
/// A mutex that makes more accesses in one call may be spinning, and so needs its steps.
const MOST_MUTED: u32 = 256;

fn held(engine: &Engine, lock: Range) -> Option<LibraryHold> {
    engine.with_current(|fiber| fiber.library_holds.borrow().iter().find(|hold| hold.lock == lock).copied())
}

fn keep(engine: &Engine, hold: LibraryHold) {
    engine.with_current(|fiber| {
        let mut holds = fiber.library_holds.borrow_mut();
        holds.retain(|own| own.lock != hold.lock);
        holds.extend((hold.count > 0 || hold.has_stand_in).then_some(hold));
    });
}

fn follow_mutex(engine: &Engine, notice: Notice, lock: Range, site: SiteKey) {
    let (kind, until, is_shared) = (LockKind::ReadWrite, Until::Forever, matches!(notice, Notice::LocksShared | Notice::LockedShared));
    let mut hold = held(engine, lock).unwrap_or(LibraryHold { lock, is_shared, count: 0, has_stand_in: false });
    let succeeds = |ask| engine.point_at(Some(site), ask) == 0;
    match notice {
        // Whether a second lock is allowed is up to the library.
        Notice::Locks | Notice::LocksShared if hold.count > 0 || hold.has_stand_in => {}
        Notice::Locks => hold.has_stand_in = succeeds(Ask::Lock { lock, kind, until }),
        Notice::LocksShared => hold.has_stand_in = succeeds(Ask::ReadLock { lock, kind, until }),
        Notice::Unlocks | Notice::Waits => {
            hold.count = hold.count.saturating_sub((notice == Notice::Unlocks).into());
            if (hold.count == 0 || notice == Notice::Waits) && core::mem::take(&mut hold.has_stand_in) {
                succeeds(Ask::Unlock { lock, kind });
            }
        }
        // It has the real mutex, so it must not wait for the stand-in.
        _ => {
            hold.count += u32::from(notice != Notice::Waited);
            let attempt = if hold.is_shared { Ask::TryReadLock { lock, kind } } else { Ask::TryLock { lock, kind } };
            hold.has_stand_in = hold.has_stand_in || (hold.count > 0 && succeeds(attempt));
        }
    }
    keep(engine, hold);
    engine.enter_prebuilt();
    let precedes_call = matches!(notice, Notice::Locks | Notice::LocksShared | Notice::Unlocks | Notice::Waits);
    engine.with_current(|fiber| fiber.mutex_site.set(precedes_call.then_some(site)));
}

/// Before a call of a mutex whose code has hooks. An attempt is not announced, and needs a step before it takes the real mutex.
fn mute(engine: &Engine, lock: Range, site: SiteKey) {
    if engine.with_current(|fiber| fiber.mutex_site.get()) != Some(site) && engine.recorder.borrow().may_step_at(engine.current(), site) {
        engine.point_at(Some(site), Ask::Access { range: lock, rw: Rw::Read, atomic: true });
    }
    engine.with_current(|fiber| {
        fiber.muted.set(MOST_MUTED);
        fiber.quick_until.set(0);
    });
}

export! {
    fn __atomfix_notice(address: usize, what: u32, site: u64) {
        let Some((engine, notice)) = running().filter(|engine| engine.points.habits.is_current()).zip(Notice::from_abi(what)) else { return };
        let address = if what & BEHIND == 0 { address as u64 } else { given::load(address).unwrap_or(0) };
        match notice {
            Notice::Releases => engine.note_order(address, Rw::Write),
            Notice::Acquires => engine.note_order(address, Rw::Read),
            Notice::CallsPrebuilt => engine.enter_prebuilt(),
            Notice::Polls => prebuilt::wait(engine),
            Notice::Mutes => mute(engine, Range { address, length: STAND_IN }, SiteKey(site)),
            Notice::Unmutes => engine.with_current(|fiber| fiber.muted.set(0)),
            Notice::SharesWork => {
                control::note(Note::UnseenAtomics);
                engine.note_progress();
                engine.point_at(None, Ask::Access { range: nowhere(WORK), rw: Rw::Update, atomic: false });
            }
            _ if address == 0 => {}
            _ => follow_mutex(engine, notice, Range { address, length: STAND_IN }, SiteKey(site)),
        }
    }

    /// Whether OpenMP's runtime is to be set up for exploration. Older schedules were made without that.
    fn __atomfix_gate_explores() -> bool {
        installed().is_none_or(|engine| engine.points.habits.is_current())
    }
}
