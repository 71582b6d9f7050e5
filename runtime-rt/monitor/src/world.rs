//! All that the mutex guards: the instances of every property, and the threads that they hold.

use alloc::boxed::Box;
use alloc::rc::Rc;
use alloc::vec::Vec;
use core::ffi::CStr;
use core::ops::RangeInclusive;
use core::sync::atomic::AtomicU32;
use core::sync::atomic::Ordering::Relaxed;

use monitors::binding::Binding;
use monitors::instances::{Change, Fault, Instances};
use monitors::specification::Specification;

use crate::detour::Detours;
use crate::filter;
use crate::host::{self, Thread};
use crate::occurrence::Occurrence;
use crate::sys::{self, Identity};

pub(crate) struct World {
    pub(crate) specification: &'static Specification,
    /// By property.
    instances: Vec<Instances<'static>>,
    /// By property and event: the thread that had it last.
    pub(crate) performers: Vec<Vec<Option<Identity>>>,
    /// In the order of their arrival.
    pub(crate) held: Vec<Held>,
    pub(crate) detours: Detours,
    /// How many events have happened.
    pub(crate) events: u64,
    /// How many threads have had one.
    pub(crate) threads: u64,
    /// The last number that a queue may have.
    queues: u64,
}

/// A thread that waits before its events.
#[derive(Clone)]
pub(crate) struct Held {
    pub(crate) identity: Identity,
    pub(crate) signal: &'static AtomicU32,
    pub(crate) occurrences: Rc<[Occurrence]>,
    /// Shared by threads that wait for equal events; `None` with `thread_blocked`.
    pub(crate) queue: Option<u64>,
    pub(crate) place: &'static CStr,
    /// `World::events` when its deadlock handler last returned.
    pub(crate) handled: Option<u64>,
    /// Why it was woken, once it is.
    pub(crate) woken: Option<Wake>,
}

/// Why a wait ends.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Wake {
    /// The monitors allow its events.
    Allowed,
    /// They do, and the threads that it waits for are blocked.
    Granted,
    /// No thread can run.
    Deadlock,
    /// It has waited as long as a property lets it.
    Timeout,
}

/// What events would change, each change with the index of its event.
pub(crate) struct Trial(pub(crate) Vec<(usize, Change)>);

impl Trial {
    pub(crate) fn violations(&self) -> impl Iterator<Item = (usize, Binding)> {
        self.0.iter().filter(|(_, change)| change.fault == Some(Fault::Violation)).map(|(index, change)| (*index, change.binding))
    }

    pub(crate) fn is_allowed(&self) -> bool {
        self.violations().next().is_none()
    }
}

/// Whether some of these events have `thread_blocked`.
pub(crate) fn awaits_threads(occurrences: &[Occurrence]) -> bool {
    occurrences.iter().any(|occurrence| occurrence.trigger.blocked.is_some())
}

impl Held {
    pub(crate) fn wake(&mut self, why: Wake) {
        self.woken = Some(why);
        host::gate().inspect(|gate| (gate.access)(self.signal, true));
        self.signal.store(1, Relaxed);
        sys::wake(self.signal);
    }
}

impl World {
    pub(crate) fn new() -> Self {
        let specification: &Specification = Box::leak(Box::new(host::specification()));
        let instances = specification.properties.iter().map(Instances::new).collect();
        let performers = specification.properties.iter().map(|property| alloc::vec![None; property.events.len()]).collect();
        Self { specification, instances, performers, held: Vec::new(), detours: Detours::default(), events: 0, threads: 0, queues: 0 }
    }

    /// Tries events in order, and leaves the monitors as they were.
    pub(crate) fn trial(&mut self, occurrences: &[Occurrence]) -> Trial {
        let (mut all, mut undo) = (Vec::new(), Vec::new());
        for (index, &Occurrence { trigger, binding, .. }) in occurrences.iter().enumerate().filter(|(_, one)| !one.is_exempt) {
            let instances = &mut self.instances[trigger.property];
            let changes = match trigger.event {
                Some(event) => instances.trial(event, binding),
                None => instances.extending(binding).into_iter().map(|binding| Change { binding, to: None, fault: None }).collect(),
            };
            if occurrences[index + 1..].iter().any(|later| later.trigger.property == trigger.property) {
                undo.extend(
                    changes.iter().map(|change| (trigger.property, change.binding, instances.set(change.binding, change.to.clone()))),
                );
            }
            all.extend(changes.into_iter().map(|change| (index, change)));
        }
        for (property, binding, before) in undo.into_iter().rev() {
            self.instances[property].set(binding, before);
        }
        Trial(all)
    }

    /// What holds events: each with the instance that it would violate, or else those that wait for threads.
    pub(crate) fn obstacles(&mut self, occurrences: &[Occurrence]) -> Vec<(Occurrence, Binding)> {
        let mut found: Vec<_> = self.trial(occurrences).violations().map(|(index, binding)| (occurrences[index], binding)).collect();
        if found.is_empty() {
            found.extend(occurrences.iter().filter(|one| one.trigger.blocked.is_some()).map(|one| (*one, one.binding)));
        }
        found
    }

    /// Lets events happen as they were tried.
    pub(crate) fn commit(&mut self, thread: &Thread, occurrences: &[Occurrence], Trial(changes): Trial) {
        self.events += 1;
        for occurrence @ Occurrence { trigger, .. } in occurrences {
            if let Some(event) = trigger.event {
                self.performers[trigger.property][event.0] = Some(thread.identity());
            }
            trigger.action.inspect(|&action| _ = occurrence.run(action));
        }
        self.change(changes.into_iter().map(|(index, change)| (occurrences[index].trigger.property, change)));
    }

    /// Ends the instances that refer to a block which the thread is about to free.
    pub(crate) fn retire(&mut self, thread: &Thread, block: &RangeInclusive<u64>) {
        let mut ended = Vec::new();
        for (property, instances) in self.instances.iter().enumerate() {
            ended.extend(instances.within(block.clone()).map(|(object, binding)| (object, property, binding)));
        }
        // The start of the block is the likeliest argument, so it is noted last.
        ended.chunk_by(|a, b| a.0 == b.0).rev().for_each(|same| thread.note_freed(same[0].0));
        self.change(ended.into_iter().map(|(_, property, binding)| (property, Change { binding, to: None, fault: None })));
    }

    fn change(&mut self, changes: impl Iterator<Item = (usize, Change)>) {
        for (property, Change { binding, to, .. }) in changes {
            let added = i32::from(to.is_some()) - i32::from(self.instances[property].set(binding, to).is_some());
            if added != 0 {
                filter::add(binding, added);
            }
            host::gate().inspect(|gate| (gate.progress)());
        }
        self.wake_allowed();
    }

    /// The queue of the threads that wait for these events: an existing one, or a new one.
    pub(crate) fn queue(&mut self, occurrences: &[Occurrence]) -> Option<u64> {
        self.queues += 1;
        let known = self.held.iter().filter(|held| *held.occurrences == *occurrences).find_map(|held| held.queue);
        (!awaits_threads(occurrences)).then_some(known.unwrap_or(self.queues))
    }

    /// Wakes the first thread of each queue whose events are allowed. That thread wakes the next, if they still are.
    fn wake_allowed(&mut self) {
        let (mut all, mut seen) = (core::mem::take(&mut self.held), Vec::new());
        for held in all.iter_mut().filter(|held| matches!(held.woken, None | Some(Wake::Allowed))) {
            let Some(queue) = held.queue.filter(|queue| !seen.contains(queue)) else { continue };
            seen.push(queue);
            if held.woken.is_none() && self.trial(&held.occurrences).is_allowed() {
                held.wake(Wake::Allowed);
            }
        }
        self.held = all;
    }
}
