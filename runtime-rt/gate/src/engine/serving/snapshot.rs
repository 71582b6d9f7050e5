//! Snapshots the server and its threads when it first waits for a client. Executions start from there.
//!
//! Shadow memory is reset at that point, so initialization alone does not make memory count as shared.

use alloc::vec::Vec;

use model::event::{Event, EventKind};
use model::ids::ThreadId;

use crate::engine::host::control;
use crate::engine::peers::network::inode;
use crate::engine::runtime::fiber::Fiber;
use crate::engine::runtime::instance::Engine;
use crate::engine::runtime::served::Snapshot;
use crate::engine::undo::channels::Channels;
use crate::gate::ask::Nanoseconds;
use crate::gate::model::EPOCH;

/// After the execution that has started the server, which has these descriptors.
pub(crate) fn take(engine: &Engine, descriptors: impl Iterator<Item = i32>) {
    let (player, fibers) = (engine.served.player.take(), engine.execution.fibers.borrow());
    // The numbers of accesses must not depend on the start, which reads the machine's files.
    fibers.iter().filter(|fiber| fiber.asks_for.get().is_none()).for_each(|fiber| fiber.forget_accesses());
    fibers.iter().for_each(|fiber| fiber.quick_until.set(0));
    engine.shadow.take();
    engine.libraries.printed.clear();
    engine.served.snapshot.get_or_init(|| Snapshot {
        model: engine.model.borrow().clone(),
        fibers: Vec::from_iter(fibers.iter().map(|fiber| Fiber::clone(fiber))),
        lifetimes: engine.points.lifetimes.keep(),
        timers: engine.timers.borrow().clone(),
        entropy: engine.syscalls.entropy.get(),
        given: engine.libraries.streams.given.borrow().clone(),
        channels: Channels::take(descriptors, &player.network.pairs),
        player,
    });
}

/// An execution begins. Whether it has its threads now.
pub(crate) fn resume(engine: &Engine) -> bool {
    let (Some(recording), snapshot) = (engine.served.recording.get(), engine.served.snapshot.get()) else { return false };
    let mut player = engine.served.player.borrow_mut();
    *player = snapshot.map(|own| own.player.clone()).unwrap_or_default();
    player.begin(recording, engine.served.plan.get());
    engine.served.answers.set(None);
    let Some(snapshot) = snapshot else {
        engine.model.borrow_mut().advance(Nanoseconds(recording.date.saturating_sub(EPOCH.0)));
        return false;
    };
    let old = core::mem::take(&mut player.network.inodes);
    if snapshot.channels.renew(|was, new| player.network.inodes.extend(old.get(&was).map(|&at| (inode(new), at)))).is_err() {
        control::unable("its sockets and pipes cannot be recreated", "raise `ulimit -n`");
    }
    engine.model.borrow_mut().go_on_from(&snapshot.model);
    engine.points.lifetimes.go_on_from(&snapshot.lifetimes);
    engine.timers.borrow_mut().clone_from(&snapshot.timers);
    engine.syscalls.entropy.set(snapshot.entropy);
    engine.libraries.streams.given.borrow_mut().clone_from(&snapshot.given);
    // The spare ones come in the order of their threads, so references to them on the stacks stay right.
    let spare = core::iter::from_fn(|| engine.execution.spare.borrow_mut().pop());
    for ((child, kept), mut fiber) in (0..).map(ThreadId).zip(&snapshot.fibers).zip(spare) {
        (*fiber).clone_from(kept);
        engine.execution.fibers.borrow_mut().push(fiber);
        engine.note_thread(child);
        if child != ThreadId(0) {
            engine.note_step(ThreadId(0), &Event { kind: EventKind::Create { child }, range: None, object: None, site: None });
        }
    }
    true
}
