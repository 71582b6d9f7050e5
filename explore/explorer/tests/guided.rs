//! Ordered searches lose no schedule and put the right ones first; trust leaves out only what it should.

use std::collections::BTreeSet;
use std::rc::Rc;

use explorer::guided::{Guidance, Keep, Locate, Marks, Order, Ordered, Priority, Reach};
use explorer::interface::strategy::Strategy;
use explorer::random::Random;
use explorer::select::config::{Config, Name};
use explorer::systematic::depth_first::{DepthFirst, Extent};
use explorer::systematic::iterative::Preemptions;
use model::event::Event;
use model::ids::ThreadId;
use model::report::Coverage;
use simulator::explore::{explore, trace};
use simulator::generate::{Flavor, program};
use simulator::oracle::{self, Within};
use simulator::program::{Program, parse};

/// Marks operations by the number of their body and their index in it.
#[derive(Debug)]
struct Code(fn(u64, u64) -> Marks);

impl Locate for Code {
    fn marks(&self, _: ThreadId, event: &Event) -> Marks {
        event.site.map(|site| self.0(site.0 >> 32, site.0 & 0xffff)).unwrap_or_default()
    }
}

fn impacted(impacted: bool) -> Marks {
    Marks { impacted, trusted: None }
}

/// Each schedule as the threads of its writes, in the order of the search. Repeats are left out.
fn write_orders(program: &Program, strategy: &mut dyn Strategy) -> Vec<String> {
    let mut orders = Vec::new();
    while let (Some(_), steps) = trace(program, strategy) {
        let writes = steps.iter().filter(|traced| traced.step.what.is_some_and(|what| what.kind.access().is_some()));
        let order: String = writes.map(|traced| traced.step.thread.0.to_string()).collect();
        orders.extend((!orders.contains(&order)).then_some(order));
    }
    orders
}

#[test]
fn every_priority_runs_each_schedule_of_random_programs_once() {
    let code = Rc::new(Code(|body, at| impacted(Random::new(body * 64 + at).next_u64().is_multiple_of(2))));
    let flavors = [Flavor::Accesses, Flavor::Locks, Flavor::Everything, Flavor::Primitives];
    let programs = (0..).zip(flavors.into_iter().cycle()).map(|(seed, flavor)| (seed, program(seed, flavor)));
    for (seed, program) in programs.filter(|(_, program)| oracle::outcomes(program, Within::Everything).1 <= 2000).take(60) {
        for (bound, extent) in [(Preemptions::Unlimited, Extent::Unpruned), (Preemptions::AtMost(1), Extent::Preemptions(1))] {
            let mut plain = DepthFirst::new(extent);
            let expected = explore(&program, &mut plain);
            for keep in [Keep::Basic, Keep::Some, Keep::All] {
                for (order, capacity) in [(Order::Preemptions, 10_000), (Order::Preemptions, 3), (Order::Breadth, 10_000)] {
                    let priority = Priority { keep, order, reach: Reach::Everything };
                    let mut ordered = Ordered::new(priority, bound, code.clone()).with_capacity(capacity);
                    assert_eq!(explore(&program, &mut ordered), expected, "seed {seed}, {priority:?}, {bound:?}");
                    assert_eq!((ordered.counts(), ordered.coverage()), (plain.counts(), plain.coverage()), "seed {seed}");
                }
            }
        }
    }
}

const WRITERS: &str = "main: create a, write x 1, write x 2\n a: write x 3, write x 4";

#[test]
fn the_first_iteration_has_the_schedules_that_the_mode_keeps() {
    let first = |keep, code| {
        let priority = Priority { keep, order: Order::Preemptions, reach: Reach::FirstIteration };
        let mut search = Ordered::new(priority, Preemptions::Unlimited, Rc::new(Code(code)));
        let mut orders = write_orders(&parse(WRITERS), &mut search);
        assert_eq!(search.coverage() == Coverage::All, keep == Keep::Basic);
        orders.sort();
        orders
    };
    let second_writes: fn(u64, u64) -> Marks = |body, at| impacted([(0, 2), (1, 1)].contains(&(body, at)));
    assert_eq!(first(Keep::Basic, second_writes), ["0011", "0101", "0110", "1001", "1010", "1100"]);
    // No preemption until the initial thread is at its second write.
    assert_eq!(first(Keep::Some, second_writes), ["0011", "0101", "0110"]);
    // Both threads are driven to their second writes.
    assert_eq!(first(Keep::All, second_writes), ["0101", "0110"]);
    assert_eq!(first(Keep::Some, |_, _| impacted(false)), ["0011"]);
}

#[test]
fn breadth_first_begins_by_switching_at_every_step() {
    let priority = Priority { keep: Keep::Basic, order: Order::Breadth, reach: Reach::Everything };
    let orders = write_orders(&parse(WRITERS), &mut Ordered::new(priority, Preemptions::Unlimited, Rc::new(Code(|_, _| impacted(false)))));
    assert_eq!((&*orders[0], orders.len()), ("0101", 6));
}

#[test]
fn a_program_that_does_not_repeat_is_not_covered() {
    let priority = Priority { keep: Keep::Basic, order: Order::Preemptions, reach: Reach::Everything };
    let mut search = Ordered::new(priority, Preemptions::Unlimited, Rc::new(Code(|_, _| impacted(false))));
    trace(&parse(WRITERS), &mut search);
    explore(&parse("main: write x 1, create a, write x 2\n a: write x 3, write x 4"), &mut search);
    assert!(search.counts().diverged > 0 && search.coverage() != Coverage::All);
}

/// A strategy for which the whole body of each thread is one trusted call.
fn trusting_all(name: &str) -> Box<dyn Strategy> {
    let config = Config { name: name.parse::<Name>().expect("a name"), preemptions: Preemptions::Unlimited, executions: None, seed: 0 };
    Guidance::default().build(&config, Rc::new(Code(|_, _| Marks { impacted: false, trusted: Some(0) })))
}

#[test]
fn trusted_code_is_not_interleaved() {
    let twice = "lock m, write x 1, unlock m, lock m, write x 2, unlock m";
    let program = parse(&format!("main: create a, create b\n a: {twice}\n b: {twice}"));
    for name in ["unpruned", "exitblock"] {
        assert_eq!(write_orders(&program, &mut *trusting_all(name)), ["1122", "2211"], "{name}");
    }
}

#[test]
fn trusted_waits_and_joins_remain_exits() {
    let program = parse(
        "main: create a, create b, lock m, broadcast c, unlock m, join a, join b
         a: lock m, wait c m, write x 1, unlock m\n b: lock m, wait c m, write x 2, unlock m",
    );
    let (expected, _) = oracle::outcomes(&program, Within::Everything);
    for name in ["exitblock", "exitblock-rw", "exitblock-dd", "exitblock-rwdd"] {
        assert_eq!(explore(&program, &mut *trusting_all(name)).outcomes.into_keys().collect::<BTreeSet<_>>(), expected, "{name}");
    }
}
