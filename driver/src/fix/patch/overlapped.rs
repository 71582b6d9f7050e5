//! Checks that two calls of a test that can run concurrently without a patch still can with it.

use std::ffi::OsString;
use std::time::Duration;

use explorer::runner::surroundings::Surroundings;
use judge::{Concerned, Refusal, Rule};
use report::bugs::{Client, ClientKind, Shown};

use crate::base::wording::counted;
use crate::build::gated::Subject;
use crate::overlap::code::LastCode;
use crate::overlap::compared::{Broken, Comparison};
use crate::overlap::surveyed::Test;
use crate::repair::searches::Conditions;

/// The safety limit of one test.
const MOST_TIME: Duration = Duration::from_secs(20);

pub(super) struct Overlaps<'a> {
    comparison: Comparison<'a>,
    code: LastCode,
    conditions: Conditions<'a>,
    /// Why some test was not overlapped.
    obstacle: Option<String>,
}

impl<'a> Overlaps<'a> {
    pub(super) fn new(concerned: &'a Concerned, conditions: Conditions<'a>) -> Self {
        Self {
            comparison: Comparison::new(concerned, conditions.rounds.seed, conditions.limits.stop),
            code: LastCode::default(),
            conditions,
            obstacle: None,
        }
    }

    /// Returns why two calls of one test refuse the patch.
    pub(super) fn check(
        &mut self,
        [before, after]: [&Subject; 2],
        arguments: &[OsString],
        surroundings: &Surroundings,
        is_serial: bool,
    ) -> Option<Refusal> {
        let jobs = if is_serial { 1 } else { self.conditions.rounds.jobs };
        let test = Test { subject: after.clone(), arguments: arguments.to_vec(), surroundings: surroundings.clone(), jobs };
        let found = match self.conditions.rounds.left().min(MOST_TIME) {
            Duration::ZERO => Err("the time ran out".to_owned()),
            time => self.code.of(after).and_then(|code| self.comparison.add(&test, code, before, time)).map_err(|failure| failure.what),
        };
        let Broken { witness, kind, was_clean } = found.map_err(|why| self.obstacle = Some(why)).ok()??;
        if !was_clean {
            let message =
                format!("cannot be compared: it has {kind} in {}, and the same search of the original is inconclusive", witness.title());
            return Some(Refusal::new(Rule::NotJudged, message));
        }
        let message = format!("breaks two calls that can run concurrently in the original: {kind} in {}", witness.title());
        Some(Refusal::new(Rule::OtherClients, message))
    }

    pub(super) fn conclude(self, shown: &mut Shown) {
        let Comparison { clean, open, cut, ref left, .. } = self.comparison;
        shown.clients.extend((clean > 0).then(|| Client::new(ClientKind::Overlapped, "overlapped calls", clean)));
        shown.left_out.extend((open > 0).then(|| format!("{} of overlapped calls", counted(open, "further pair"))));
        shown.left_out.extend((cut > 0).then(|| format!("the later overlapped calls of {}", counted(cut, "test"))));
        shown.left_out.extend(self.obstacle.map(|why| format!("the overlapped calls of a test, since {why}")));
        let left = left.values().map(|(witness, kind)| format!("leaves a failure of overlapped calls: {kind} in {}", witness.title()));
        shown.warnings.extend(left.map(|message| Refusal::new(Rule::Failure, message)));
    }
}
