//! The data races of an execution. They do not end it: each is a class of failures, seen once an execution.

use alloc::vec::Vec;

use explorer::protocol::detail::{Racing, Stack};
use explorer::protocol::message::Message;
use explorer::protocol::page::{LISTS_RACES, ONLY_NAMES_RACES};
use explorer::races::{Party, Race};
use model::pair::Rw;
use model::report::FailureKind;

use crate::engine::host::control;
use crate::engine::host::failure::{Classes, Failed};
use crate::engine::record::race_stacks::RaceStacks;
use crate::engine::runtime::instance::Engine;
use crate::engine::runtime::memory::too_weak_message;

/// Races that are only listed leave room for other classes, and keep so many steps of their schedules.
const MOST_LISTED: usize = 50;
const LISTED_STEPS: usize = 20_000;
/// So many classes get the memory orders that would exclude them. Each takes several passes over the execution.
const EXPLAINED: usize = 10;

/// Whether races are only listed, and do not end a search.
pub(super) fn are_listed(engine: &Engine) -> bool {
    engine.search.asked.get() & LISTS_RACES != 0
}

pub(super) fn report(engine: &Engine, classes: &mut Classes) {
    let races = core::mem::take(&mut *engine.races.found.borrow_mut());
    let (explained, most_steps) = match engine.search.asked.get() & (LISTS_RACES | ONLY_NAMES_RACES) {
        0 => (EXPLAINED, usize::MAX),
        LISTS_RACES => (EXPLAINED, LISTED_STEPS),
        _ => (0, 0),
    };
    let mut seen: Vec<Failed> = Vec::new();
    for race in &races {
        let (failed, known) = (Failed::race(race), classes.list.iter().filter(|class| class.kind == FailureKind::DataRace).count());
        if seen.iter().any(|other| other.message == failed.message) || (are_listed(engine) && known >= MOST_LISTED) {
            continue;
        }
        let clocks = engine.races.clocks.borrow();
        let too_weak =
            || clocks.iter().filter(|_| known < explained).flat_map(|races| races.too_weak(race)).map(too_weak_message).collect();
        let steps = || engine.recorder.borrow().first_taken(most_steps);
        classes.add(&failed, || [subject(engine, race), stacks(engine, race), too_weak(), engine.missed_stores()].concat(), steps);
        seen.push(failed);
    }
    engine.races.stacks.borrow_mut().iter_mut().for_each(RaceStacks::settle);
}

/// At the end of a search.
pub(super) fn report_unconfirmed(engine: &Engine) {
    if let count @ 1.. = engine.races.unconfirmed.end() {
        control::remark(Message::Unconfirmed(count));
    }
}

/// The two accesses, and whether they are on a descriptor.
fn subject(engine: &Engine, race: &Race) -> Vec<Message> {
    let access = |party: &Party| {
        let operation = match (party.atomic, party.rw) {
            (false, Rw::Read) => "reads",
            (false, _) => Racing::WRITES,
            (true, Rw::Read) => "atomically reads",
            (true, _) => "atomically writes",
        };
        Message::Access(Racing { thread: party.thread, operation, site: party.site })
    };
    let descriptor = engine.races.on_descriptors.borrow().contains(race).then_some(Message::OnDescriptor);
    [access(&race.first), access(&race.second)].into_iter().chain(descriptor).collect()
}

/// One for each access, if stacks were asked for.
fn stacks(engine: &Engine, race: &Race) -> Vec<Message> {
    engine.races.stacks.borrow().iter().flat_map(|stacks| stacks.of(race)).map(|sites| Message::Stack(Stack(sites))).collect()
}
