//! Notifications that a waiter can miss.

use std::collections::{BTreeMap, BTreeSet};

use predictor::ordered::Gather;

use super::findings::SuspectKind;
use super::touches::{Lead, Survey, Touch};
use crate::code::FunctionId;
use crate::flow::site::Act;

/// The score of each.
const NOTIFICATION: f64 = 0.85;

impl Survey<'_> {
    /// Writes to what a waiter tests, from which a notification is reached without the waiter's mutex.
    pub(super) fn notifications(&self) -> Vec<Lead> {
        let places =
            |function: FunctionId, is_it: fn(&Act) -> bool| self.version.facts[function].sites.iter().filter(move |own| is_it(&own.act));
        let (mut tested, mut leads) = (BTreeMap::new(), Vec::new());
        for function in self.functions() {
            for wait in places(function, |act| matches!(act, Act::Wait(_))).map(|site| (site.stack[0], site.place)).gather::<BTreeSet<_>>()
            {
                let again =
                    self.after(function, wait.1, &|place| self.version.facts[function].releases.iter().any(|own| own.place == place));
                let is_test = |own: &&Touch| !own.writes && (own.place == wait.1 || (own.frame < wait.0 && again.contains(&own.place)));
                tested
                    .extend(self.touches[function].iter().filter(is_test).filter_map(|own| Some((&own.data, (own.held.last()?, wait.0)))));
            }
        }
        for write in self.touches.iter().flatten().filter(|touch| touch.writes && touch.held.is_empty()) {
            let function = write.frame.function;
            let Some(&(mutex, wait)) = tested.get(&write.data).filter(|own| !self.inherited[function].contains(own.0)) else { continue };
            let locks: Vec<_> = self.acquisitions(function).map(|(site, _)| site.place).collect();
            let unlocked = self.after(function, write.place, &|place| locks.contains(&place));
            if let Some(notify) =
                places(function, |act| *act == Act::Notify).find(|site| unlocked.contains(&site.place) && site.held.is_empty())
            {
                let (frames, data, mutex) = (vec![write.frame, notify.stack[0]], vec![write.data.clone()], Some(mutex.clone()));
                leads.push(Lead {
                    kind: SuspectKind::UnguardedNotification,
                    score: NOTIFICATION,
                    frames,
                    data,
                    mutex,
                    conflict: Some(wait),
                });
            }
        }
        leads
    }
}
