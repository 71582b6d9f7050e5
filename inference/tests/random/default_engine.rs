//! The default engine and its checker, with locks of every key and tier. A guarded lock may be revoked; nothing else may go wrong.
//!
//! Each test also asserts that it has met every kind of lock, so its cases are the same in every run.

use std::collections::BTreeSet;

use inference::Options;
use inference::check::judge_plan;
use inference::decide::check;
use model::plan::{Key, Plan, Tier};
use model::program::NodeKind;
use proptest::strategy::{Strategy, ValueTree};
use proptest::test_runner::TestRunner;

use super::{cases, mutants, rewritten_cases};
use crate::support::explore::{Trouble, Watched, explore, explore_repair};
use crate::support::{Case, observed, operations, parse};

/// Whether the program's mutex protects every access, as a lock by mutex requires.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Style {
    Racy,
    Locked,
}

struct Subject {
    text: String,
    case: Case,
    style: Style,
    /// For each way to start two threads, what goes wrong without a plan.
    before: Vec<([usize; 2], BTreeSet<Trouble>)>,
}

/// What the oracle has explored to its end.
#[derive(Debug, Default)]
struct Explored {
    locks: Vec<(Key, Tier)>,
    revoked: bool,
}

/// Puts every access into a critical section of its own.
fn locked(text: String) -> String {
    let (mut function, mut out, mut held) = ("", String::new(), String::new());
    let text = text.replace("unlock m", "-").replace("lock m", "-");
    for line in text.lines() {
        function = line.strip_prefix("fn ").unwrap_or(function);
        let node = line.split_once(": ").and_then(|(number, rest)| Some((number.trim().parse::<u32>().ok()?, rest.split_once(" -> ")?)));
        match node.filter(|(_, (what, _))| what.starts_with("read") || what.starts_with("write")) {
            Some((number, (what, to))) => {
                let (access, unlock) = (number + 12, number + 24);
                out.push_str(&format!("{number}: lock m -> {access}\n{access}: {what} -> {unlock}\n{unlock}: unlock m -> {to}\n"));
                held.push_str(&format!("held {function} {access} m\n"));
            }
            None => out.push_str(&format!("{line}\n")),
        }
    }
    out + &held
}

/// So many programs of each style.
fn subjects(count: usize) -> impl Iterator<Item = Subject> {
    let mut runner = TestRunner::deterministic();
    (0..count).flat_map(|_| [Style::Racy, Style::Locked]).map(move |style| {
        let texts = if style == Style::Racy { cases().boxed() } else { rewritten_cases(locked).boxed() };
        let text = texts.new_tree(&mut runner).expect("a case").current();
        let case = parse(&text);
        let unhardened = |starts: [usize; 2]| Some((starts, explore(&case.program, &Plan::default(), &[], &starts, 5_000)?));
        let before = [[0, 0], [0, 1], [1, 1]].into_iter().filter_map(unhardened).collect();
        Subject { text, case, style, before }
    })
}

impl Subject {
    fn inferred(&self) -> Plan {
        observed::repair(&self.case, &[observed::run(&self.case)], &Options::default())
    }

    /// The plan, and those in which the locks by type have another key. So the tests do not depend on which keys inference chooses.
    fn with_each_key(&self, plan: Plan) -> Vec<Plan> {
        let rekeyed = |by| {
            let mut other = plan.clone();
            other.locks.iter_mut().filter(|lock| lock.by == Key::Type).for_each(|lock| lock.by = by);
            self.judged(other)
        };
        let mut plans = vec![rekeyed(Key::Object)];
        plans.extend((self.style == Style::Locked).then(|| rekeyed(Key::Mutex)));
        plans.retain(|other| *other != plan);
        plans.push(plan);
        plans
    }

    /// The plan with the tiers that the checker gives it.
    fn judged(&self, mut plan: Plan) -> Plan {
        let (_, tiers) = judge_plan(&self.case.program, &plan);
        plan.locks.iter_mut().flat_map(|lock| &mut lock.pairs).zip(tiers).for_each(|(pair, tier)| pair.tier = tier);
        plan
    }

    fn is_accepted(&self, plan: &Plan) -> bool {
        check(&self.case.program, plan).checked
    }

    fn watched(&self, plan: &Plan) -> Vec<Watched> {
        let watch = |pair: &model::plan::Pair| {
            let function = self.case.program.functions.iter().position(|function| function.key == pair.function)?;
            let NodeKind::Access(access) = &self.case.program.functions[function].node(pair.head).kind else { return None };
            let (place, ends_at) = (access.place.clone(), pair.ends_at.clone());
            Some(Watched { function, head: pair.head, tail: pair.tail, atomicity: pair.atomicity, place, ends_at })
        };
        plan.locks.iter().flat_map(|lock| &lock.pairs).filter_map(watch).collect()
    }

    /// What goes wrong only with the plan, for each way to start that is small enough to explore.
    fn new_troubles(&self, plan: &Plan) -> Vec<BTreeSet<Trouble>> {
        let watched = self.watched(plan);
        let after = |starts: &[usize]| explore_repair(&self.case.program, plan, &watched, starts, 20_000);
        self.before.iter().filter_map(|(starts, before)| Some(&after(starts)? - before)).collect()
    }

    fn assert_safe(&self, plan: &Plan, explored: &mut Explored) {
        for mut troubles in self.new_troubles(plan) {
            explored.revoked |= troubles.remove(&Trouble::Revoked);
            explored.locks.extend(plan.locks.iter().flat_map(|lock| lock.pairs.iter().map(|pair| (lock.by, pair.tier))));
            assert!(troubles.is_empty(), "{troubles:?}\n{}\n{}\n{:?}", self.text, operations(&self.case, plan).join("\n"), plan.locks);
        }
    }
}

impl Explored {
    fn assert_every_kind(&self) {
        for kind in [(Key::Type, Tier::Certified), (Key::Object, Tier::Guarded), (Key::Mutex, Tier::Certified)] {
            assert!(self.locks.contains(&kind), "no case has a lock of {kind:?}");
        }
        assert!(self.revoked, "no case needs a revocation");
    }
}

/// Every plan that differs by one operation, or by calling all its pairs certified.
fn mutated(subject: &Subject, plan: &Plan) -> Vec<Plan> {
    let transplanted = |mutant: Plan| {
        let mut other = plan.clone();
        other.locks.iter_mut().zip(mutant.locks).for_each(|(lock, changed)| lock.operations = changed.operations);
        other
    };
    let mut certified = plan.clone();
    certified.locks.iter_mut().flat_map(|lock| &mut lock.pairs).for_each(|pair| pair.tier = Tier::Certified);
    mutants(&subject.case, plan).into_iter().map(transplanted).chain([certified]).collect()
}

#[test]
fn inferred_plans_keep_their_pairs_and_only_guarded_locks_are_revoked() {
    let mut explored = Explored::default();
    for subject in subjects(100) {
        for plan in subject.with_each_key(subject.inferred()).iter().filter(|plan| subject.is_accepted(plan)) {
            subject.assert_safe(plan, &mut explored);
        }
    }
    explored.assert_every_kind();
}

#[test]
fn the_checker_accepts_no_broken_mutant() {
    let (mut explored, mut rejected) = (Explored::default(), Vec::new());
    let needs_revocation = |subject: &Subject| {
        let mut explored = Explored::default();
        let plans = subject.with_each_key(subject.inferred());
        plans.iter().filter(|plan| subject.is_accepted(plan)).for_each(|plan| subject.assert_safe(plan, &mut explored));
        explored.revoked
    };
    for subject in subjects(30).chain(subjects(100).filter(needs_revocation).take(2)) {
        for plan in subject.with_each_key(subject.inferred()) {
            for mutant in mutated(&subject, &plan) {
                if subject.is_accepted(&mutant) {
                    subject.assert_safe(&mutant, &mut explored);
                } else if !rejected.contains(&mutant.locks[0].by)
                    && subject.new_troubles(&mutant).iter().any(|troubles| troubles.contains(&Trouble::Interleaved))
                {
                    rejected.push(mutant.locks[0].by);
                }
            }
        }
    }
    explored.assert_every_kind();
    assert_eq!(rejected.len(), 3, "the oracle must see a broken pair under each key, but saw only {rejected:?}");
}
