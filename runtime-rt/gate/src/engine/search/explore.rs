//! Runs all executions of an exploration, of its work units, or of a replay. Newly found shared memory adds scheduling points: strategies
//! that tolerate that continue, and the others restart until a whole pass finds no more.

use alloc::boxed::Box;
use alloc::collections::BTreeSet;
use alloc::string::{String, ToString};
use alloc::vec::Vec;
use core::fmt::Write;

use explorer::expectations::{ENV_TIME_LIMIT, PATIENCE_MS};
use explorer::interface::replay::What;
use explorer::interface::strategy::{Ending, Outcome, Strategy};
use explorer::protocol::found::{Interleaved, TakenStep, class_text, most_steps_text, range_text};
use explorer::protocol::machine::CURRENT;
use explorer::protocol::page::{ADDRESS_REUSE, ENDED_AT_LONG, ENDED_AT_WEAK, Phase, STOPS_AT_ONCE, UNTIL_WEAK, WEAK_ORDERS, Word};
use explorer::protocol::setup::{End, Sequel, Setup, parked};
use explorer::races::Races;
use explorer::sampling::random::RandomWalk;
use explorer::violation::{Pairs, Violation, violations};
use model::prediction::direction::{LONG_REMARK, LONG_STEPS};
use model::report::{Estimate, FailureKind};

use super::limit::{self, Limit};
use super::line::{Begun, Line};
use super::races;
use super::refine::{complete, refine};
use super::scouts::Scouts;
use super::simplify::simplify;
use super::strategies::{build, replays};
use super::windows::{self, Judge};
use crate::engine::drivers::driver::{self, InUse};
use crate::engine::execution::lenders;
use crate::engine::execution::run::Ended;
use crate::engine::host::failure::Classes;
use crate::engine::host::{arena, control};
use crate::engine::libraries::output::{self, Endings};
use crate::engine::process::expected::{Expected, variable};
use crate::engine::runtime::habits::{self, Habit};
use crate::engine::runtime::instance::Engine;
use crate::engine::time::stall_limit;
use crate::gate::model::Spurious;

/// Explores or replays, then does the further parts that there are, and ends the process.
pub(crate) fn explore(engine: &Engine, line: Option<Line>, mut setup: Setup) -> ! {
    control::set(Word::Phase, Phase::Exploring as u64);
    *engine.libraries.expected.borrow_mut() = Expected::read();
    engine.libraries.printed.parts_streams.set(engine.libraries.expected.borrow().is_tap);
    let patience = variable(ENV_TIME_LIMIT).and_then(|limit| limit.parse().ok()).unwrap_or(PATIENCE_MS);
    engine.liveness.patience.set(patience.saturating_mul(1_000_000));
    if engine.serves() {
        // Its schedules have few switches anyway, and only their windows could be changed.
        setup = setup.unsimplified().cut_at(limit::LONGEST * 2);
    }
    let mut judge = Judge::open(engine, &setup);
    let driver = begin_driver(engine, &setup);
    // What was said of the driver holds for all parts.
    control::set(Word::Remarks, 0);
    let begun = Begun::now();
    while explore_part(engine, &setup, driver, &mut judge) {
        match line.as_ref().and_then(|line| line.next(engine, &begun)) {
            Some(next) => setup = next,
            None => break,
        }
    }
    control::set(Word::Phase, Phase::Ended as u64);
    crate::sys::call::exit_process(0)
}

/// All executions of a setup. Whether the process may do another part: it has learnt nothing but what `atomfix` sees in what was found, which is
/// memory that is shared and how many threads there are.
fn explore_part(engine: &Engine, setup: &Setup, begun: InUse, judge: &mut Judge) -> bool {
    let mut driver = begun;
    let begin = now();
    let mut classes = Classes::default();
    let mut endings = Endings::default();
    let mut interleaved = BTreeSet::new();
    *engine.races.clocks.borrow_mut() = setup.needs_detector().then(Races::default);
    engine.choose_memory_model(setup);
    engine.points.tells_all.set(setup.reads_from);
    engine.model.borrow_mut().spurious = if setup.spurious { Spurious::Possible } else { Spurious::Never };
    engine.shadow.borrow_mut().share(&setup.shared);
    engine.points.habits.are_final.set(false);
    engine.points.habits.know(&setup.shared);
    engine.points.habits.adopt(setup.habits);
    engine.search.asked.set(setup.habits);
    engine.search.is_replay.set(replays(setup));
    control::set(Word::Habits, engine.points.habits.all());
    let (mut scouts, mut limit) = (Scouts::new(setup), Limit::new(setup.steps));
    let strategy = loop {
        let mut strategy = if engine.serves() && !replays(setup) { windows::strategy(engine, setup) } else { build(engine, setup) };
        let found = (&mut classes, &mut endings, &mut interleaved);
        if explore_once(engine, setup, &mut driver, (&mut scouts, &mut limit, judge), &mut *strategy, found)
            && !goes_on_with_reuse(engine, setup, &*strategy, &classes)
        {
            break strategy;
        }
        control::add(Word::Restarts, 1);
        classes.begin_again();
        endings = Endings::default();
    };
    control::set(Word::Nanoseconds, now().saturating_sub(begin));
    conclude(&*strategy, &classes);
    races::report_unconfirmed(engine);
    engine.write_trace();
    endings.report();
    report_interleaved(&interleaved);
    if setup.part.is_some() || setup.sequel == Sequel::Nothing {
        report_rest(engine, &*strategy, limit);
    }
    if setup.sequel == Sequel::Simplify {
        engine.points.habits.are_final.set(true);
        simplify(engine, limit.steps(), driver, &classes);
    }
    // What was remarked once is not remarked again.
    driver == begun && control::get(Word::Remarks) == 0
}

/// Whether a search that covered everything and found nothing is to be repeated with the other allocation policy. Prompt reuse hides
/// uses after free, so it comes second.
fn goes_on_with_reuse(engine: &Engine, setup: &Setup, strategy: &dyn Strategy, classes: &Classes) -> bool {
    let is_whole = setup.part.is_none() && !replays(setup) && setup.sequel == Sequel::Simplify;
    let is_clean = strategy.coverage().is_complete() && classes.list.is_empty() && control::get(Word::Stop) == 0;
    let goes_on = is_whole && is_clean && control::get(Word::Notes) & ADDRESS_REUSE != 0;
    if goes_on {
        control::set(Word::Notes, control::get(Word::Notes) & !ADDRESS_REUSE);
        habits::learn(engine, Habit::ReusesFreed);
    }
    goes_on
}

fn begin_driver(engine: &Engine, setup: &Setup) -> InUse {
    engine.points.habits.adopt(setup.debug.map_or(setup.habits, |debug| debug.habits) & CURRENT);
    let Some(debug) = setup.debug else {
        output::keep();
        lenders::ensure(&mut engine.execution.lenders.borrow_mut(), lenders_for(setup.threads));
        return driver::begin(engine, setup.driver);
    };
    // What is printed goes to the user. Nothing can be begun anew, so all that an execution needs is there from the beginning.
    lenders::ensure(&mut engine.execution.lenders.borrow_mut(), lenders_for(debug.threads));
    let driver = driver::begin_debugged(engine);
    engine.points.habits.adopt(debug.habits);
    engine.search.stop_at.set(Some(debug.stop));
    driver
}

fn lenders_for(threads: u64) -> usize {
    usize::try_from(parked(threads)).unwrap_or(usize::MAX)
}

/// One pass over the schedules; `false` when it found more shared memory, or that it needs more parked threads or another
/// driver, and must begin anew.
fn explore_once(
    engine: &Engine,
    setup: &Setup,
    driver: &mut InUse,
    (scouts, limit, judge): (&mut Scouts, &mut Limit, &mut Judge),
    strategy: &mut dyn Strategy,
    (classes, endings, interleaved): (&mut Classes, &mut Endings, &mut BTreeSet<Interleaved>),
) -> bool {
    while control::get(Word::Stop) == 0 && strategy.begin() {
        engine.libraries.printed.clear();
        control::add(Word::Executions, 1);
        let mut ended = judge.conclude(engine, setup, driver::execute(engine, *driver, strategy, limit.steps()));
        if let Ended::Failed(failed) = &mut ended {
            failed.details.extend(engine.missed_stores());
            if let Some(habit) = stall_limit::lacking(engine, failed.kind).filter(|_| !replays(setup)) {
                habits::learn(engine, habit);
                return false;
            }
        }
        if must_begin_anew(engine, driver, &ended) {
            return false;
        }
        if ends_at_weak_orders(setup) {
            return true;
        }
        let outcome = outcome(&ended);
        if outcome == Outcome::Cut && limit.is_to_be_measured() && strategy.counts().executions() < limit::SOON {
            measure(engine, driver, limit);
            return leave_to_prediction(engine);
        }
        let schedules = classes.schedules;
        // A directed run that is cut may have been starved, and its schedule is too long to be of use.
        // A run that lists races leaves that to the search, but for a server it is the search.
        if let Ended::Failed(failed) | Ended::Cut(failed) = &ended
            && (outcome == Outcome::Failed || engine.serves() || !(engine.is_directed() || races::are_listed(engine)))
        {
            output::count(engine, classes, failed);
        }
        // What an abandoned execution shows, others show too, unless the time is over.
        if outcome != Outcome::Abandoned || setup.habits & STOPS_AT_ONCE != 0 {
            if setup.races {
                races::report(engine, classes);
            }
            if !setup.kept.is_empty() {
                interleaved.extend(broken(&engine.recorder.borrow().taken(), &setup.kept));
            }
        }
        if matches!(ended, Ended::Passed) && setup.outcomes {
            endings.add(&engine.libraries.printed);
        }
        control::add(Word::Revocations, engine.model.borrow().revoked);
        strategy.end(&Ending { outcome, pending: &engine.model.borrow().pending });
        publish(strategy);
        if strategy.counts().executions().is_multiple_of(ESTIMATED) {
            publish_estimate(strategy);
        }
        if matches!(&ended, Ended::Failed(failed) if failed.kind != FailureKind::StepLimit) {
            let (is_last, may_repeat) = (setup.end == End::FirstFailure, !replays(setup) && engine.search.trace_file.get().is_none());
            let may_lack_points = engine.shadow.borrow().has_grown() || engine.points.habits.has(Habit::Coarse);
            if (is_last || (engine.serves() && classes.schedules != schedules)) && may_repeat && may_lack_points {
                engine.points.habits.are_final.set(is_last);
                refine(engine, *driver, classes);
            }
            if may_repeat && classes.schedules != schedules {
                complete(engine, *driver, classes);
            }
            if is_last {
                return true;
            }
        }
        if setup.end == End::FirstFailure
            && !races::are_listed(engine)
            && classes.list.iter().any(|class| class.kind == FailureKind::DataRace)
        {
            return true;
        }
        if engine.has_all_stacks() || (outcome == Outcome::Passed && leave_to_prediction(engine)) {
            return true;
        }
        if !replays(setup) && !engine.serves() && engine.shadow.borrow().has_grown() {
            limit.more_points();
            if !may_go_on(setup) || !strategy.learnt() {
                return false;
            }
            classes.expect_more_points();
        }
        let count = scouts.take(control::get(Word::Executions));
        if count > 0 && send(engine, driver, scouts, count, limit.steps()) {
            limit.more_points();
            return false;
        }
    }
    true
}

/// Whether the search ends here, so that `atomfix` can give the C11 model its share first.
fn ends_at_weak_orders(setup: &Setup) -> bool {
    let ends =
        setup.habits & UNTIL_WEAK != 0 && control::get(Word::Notes) & WEAK_ORDERS != 0 && control::get(Word::Executions) < limit::SOON;
    if ends {
        control::note_bit(ENDED_AT_WEAK);
    }
    ends
}

/// Whether the search ends here, because one of its first executions was long.
fn leave_to_prediction(engine: &Engine) -> bool {
    let is_long = engine.search.stops_if_long.get() && engine.recorder.borrow().steps.len() > LONG_STEPS;
    let leaves = is_long && control::get(Word::Threads) > 1 && control::get(Word::Executions) < limit::SOON;
    if leaves {
        control::note_bit(ENDED_AT_LONG);
        control::remark(LONG_REMARK);
    }
    leaves
}

/// Sends scouts; whether everything must begin anew, as they found more shared memory, or showed what else calls for it.
fn send(engine: &Engine, driver: &mut InUse, scouts: &mut Scouts, count: u64, limit: u64) -> bool {
    let mut grown = false;
    for at in scouts.turns(count) {
        if control::get(Word::Stop) != 0 {
            break;
        }
        let strategy = scouts.strategy(at);
        if !strategy.begin() {
            continue;
        }
        engine.libraries.printed.clear();
        let ended = driver::execute(engine, *driver, strategy, limit);
        strategy.end(&Ending { outcome: outcome(&ended), pending: &engine.model.borrow().pending });
        if must_begin_anew(engine, driver, &ended) {
            return true;
        }
        if engine.shadow.borrow().has_grown() {
            grown = true;
            scouts.learn();
        }
    }
    // The search is to repeat nothing of a scout's.
    engine.recorder.borrow_mut().keep(0);
    grown
}

/// Measures how long executions are, as one was cut. What that one was, and what these are, is not kept: everything is to begin anew.
fn measure(engine: &Engine, driver: &mut InUse, limit: &mut Limit) {
    for seed in 1..=limit::TRIES {
        let mut strategy = Box::new(RandomWalk::new(seed));
        if control::get(Word::Stop) != 0 || !strategy.begin() {
            return;
        }
        engine.libraries.printed.clear();
        let ended = driver::execute(engine, *driver, &mut *strategy, limit::LONGEST);
        if must_begin_anew(engine, driver, &ended) {
            return;
        }
        match ended {
            Ended::Passed => return limit.saw(engine.recorder.borrow().steps.len() as u64),
            Ended::Cut(_) => break,
            _ => {}
        }
    }
    limit.give_up();
}

fn outcome(ended: &Ended) -> Outcome {
    match ended {
        Ended::Passed => Outcome::Passed,
        Ended::Failed(_) => Outcome::Failed,
        Ended::Cut(_) => Outcome::Cut,
        Ended::LeftOut => Outcome::LeftOut,
        Ended::Abandoned => Outcome::Abandoned,
        Ended::Diverged | Ended::NeedLenders | Ended::Learnt | Ended::NeedFork(_) => Outcome::Diverged,
    }
}

/// Whether what was explored with fewer points is worth as much. Not what parts of an exploration do, which is to follow from what is shared in the
/// end; nor classes by reads-from, which are of executions with the same points. Who looks for one failure needs no counts.
fn may_go_on(setup: &Setup) -> bool {
    setup.end == End::FirstFailure || (setup.sequel == Sequel::Simplify && !setup.reads_from)
}

/// Whether an execution ended because everything must begin anew, which is then prepared.
fn must_begin_anew(engine: &Engine, driver: &mut InUse, ended: &Ended) -> bool {
    match ended {
        Ended::NeedLenders => {
            if !driver::lend_more(engine, *driver) {
                control::unable(
                    "the system allows no more threads",
                    "see its limits (`ulimit -u`, cgroups), or have the program make fewer",
                );
            }
        }
        Ended::Learnt => {}
        // The schedule may be one of the fork driver, and have diverged before the call that needs that.
        Ended::Diverged
            if *driver == InUse::Restore
                && engine.search.is_replay.get()
                && let Some(why) = driver::why_fork_differs(engine) =>
        {
            *driver = driver::fall_back(engine, why);
        }
        Ended::NeedFork(why) => *driver = driver::fall_back(engine, why),
        _ => return false,
    }
    true
}

/// The pairs to be kept that a schedule interleaves.
fn broken(steps: &[TakenStep], kept: &Pairs) -> Vec<Interleaved> {
    let site = |at: usize| steps[at].site;
    let named =
        |found: Violation| Some(Interleaved { first: site(found.first)?, remote: site(found.remote)?, second: site(found.second)? });
    violations(steps, kept).into_iter().filter_map(named).collect()
}

fn report_interleaved(all: &BTreeSet<Interleaved>) {
    let mut text = String::new();
    for Interleaved { first, remote, second } in all {
        // Writing to a string cannot fail.
        let _ = writeln!(text, "interleaved {first} {remote} {second}");
    }
    control::report(&text);
}

/// After how many executions an estimate is made.
const ESTIMATED: u64 = 1024;

fn publish_estimate(strategy: &dyn Strategy) {
    let (schedules, unseen) = match strategy.estimate() {
        Some(Estimate::Schedules(schedules)) => (schedules, 0),
        Some(Estimate::Unseen(unseen)) => (0, (1.0 + unseen).to_bits()),
        None => (0, 0),
    };
    control::set(Word::Estimated, schedules);
    control::set(Word::Unseen, unseen);
}

fn publish(strategy: &dyn Strategy) {
    let counts = strategy.counts();
    control::set(Word::Schedules, counts.schedules);
    control::set(Word::Failed, counts.failed);
    control::set(Word::Cut, counts.cut);
    control::set(Word::Abandoned, counts.abandoned);
    control::set(Word::Diverged, counts.diverged);
    control::set(Word::EngineBytes, arena::used() as u64);
}

fn conclude(strategy: &dyn Strategy, classes: &Classes) {
    publish(strategy);
    publish_estimate(strategy);
    let mut text = String::new();
    for (index, class) in classes.list.iter().enumerate() {
        // Writing to a string cannot fail.
        let _ = writeln!(text, "count {index} {}", class.count);
    }
    let _ = writeln!(text, "coverage {}", strategy.coverage());
    if let Some(classes) = strategy.reads_from() {
        let _ = writeln!(text, "reads-from {classes}");
    }
    if let Some(divergence) = strategy.divergence() {
        let what = |what: Option<What>| {
            what.map_or_else(
                || "nothing".to_string(),
                |what| {
                    let site = what.site.map_or_else(String::new, |site| alloc::format!(" at {site}"));
                    alloc::format!("{}{site}", what.kind)
                },
            )
        };
        let blocked = if divergence.enabled { "" } else { ", and is blocked" };
        let _ = writeln!(
            text,
            "divergence step {}: {} was to do {}, and is about to do {}{blocked}",
            divergence.step + 1,
            divergence.thread,
            what(divergence.expected),
            what(divergence.found)
        );
    }
    control::report(&text);
}

/// What others need to go on: the memory found shared, and what the strategy leaves.
fn report_rest(engine: &Engine, strategy: &dyn Strategy, limit: Limit) {
    let mut text = String::new();
    for range in engine.shadow.borrow().shared() {
        // Writing to a string cannot fail.
        let _ = writeln!(text, "shared {}", range_text(range));
    }
    if let Some(steps) = limit.measured() {
        text.push_str(&most_steps_text(steps));
    }
    if strategy.is_limited() {
        text.push_str("limited yes\n");
    }
    for class in strategy.sketch() {
        text.push_str(&class_text(class));
    }
    for subtree in strategy.left() {
        text.push_str("left\n");
        subtree.write(&mut text);
        text.push_str("end\n");
    }
    for asked in strategy.asked() {
        asked.write(&mut text);
    }
    control::report(&text);
}

fn now() -> u64 {
    crate::sys::call::monotonic_time()
}
