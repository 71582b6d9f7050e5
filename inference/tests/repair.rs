//! The default inference: what evidence makes of a pair, which lock it gets, and whether that is a repair or a precaution.

use crate::support::observed::{interleaved, key, repair, run};
use crate::support::{Case, operations, parse, site};
use inference::Options;
use inference::decide;
use inference::decide::check;
use model::address::Address;
use model::constraint::{Constraint, Region};
use model::evidence::Evidence;
use model::ids::{LockId, RunId};
use model::observation::Outcome::{Failed, Perturbed, Undisturbed};
use model::observation::{Baseline, Link, Observations, Observed};
use model::plan::{Class, Key, Mechanism, Plan, Tier};
use model::program::{Callee, NodeKind, Place};

/// Each enforced pair with its lock's key, its risk and tier; then each refused one with the first words of the reason.
fn outcome(plan: &Plan) -> Vec<String> {
    let enforced = plan.locks.iter().flat_map(|lock| lock.pairs.iter().map(move |pair| (lock, pair)));
    let enforced = enforced.map(|(lock, pair)| {
        format!("{} {}..{} {:?} {:?} {}", lock.variable, pair.head.0, pair.tail.0, lock.by, pair.risk.expect("a risk"), pair.tier)
    });
    let refused =
        plan.refused.iter().map(|pair| format!("{}: {}", pair.variable, pair.why.split([',', ':', '(']).next().unwrap_or_default().trim()));
    enforced.chain(refused).collect()
}

#[track_caller]
fn expect(case: &Case, runs: &[Observed], expected: &[&str]) -> Plan {
    let plan = repair(case, runs, &Options::default());
    assert_eq!(outcome(&plan), expected);
    plan
}

/// Two critical sections with an access each and a call between them, and two rival writes under the same mutex.
fn sections(first: &str, second: &str, more: &str) -> Case {
    sections_around("call h", first, second, more)
}

fn sections_around(between: &str, first: &str, second: &str, more: &str) -> Case {
    parse(&format!(
        "fn f\n1: lock m -> 2\n2: {first} x -> 3\n3: unlock m -> 8\n4: lock m -> 5\n5: {second} x -> 6\n6: unlock m -> 7\n7: return
         8: {between} -> 4\nfn h\n1: return
         fn g\n1: lock m -> 2\n2: write x -> 3\n3: write x -> 4\n4: unlock m -> 5\n5: return
         held f 2 m\nheld f 5 m\nheld g 2 m\nheld g 3 m\npair f 2 5 X\n{more}"
    ))
}

/// A check outside the mutex that its update and a rival hold.
const FORGOTTEN_MUTEX: &str = "fn f\n1: read x -> 2\n2: lock m -> 3\n3: write x -> 4\n4: unlock m -> 5\n5: return
    fn g\n1: lock m -> 2\n2: write x -> 3\n3: unlock m -> 4\n4: return\nheld f 3 m\nheld g 2 m\npair f 1 3 X\n";

const INCREMENT: &str = "fn f\n1: read x -> 2\n2: write x -> 3\n3: return\npair f 1 2 X\n";

#[test]
fn no_number_of_passes_excuses_a_lost_update() {
    let case = parse(INCREMENT);
    expect(&case, &vec![interleaved(&case, Undisturbed, key("f", 1, 2), ("f", 2), 1000); 200], &["x 1..2 Type Race certified"]);
    let case = sections("read", "write", "");
    expect(&case, &vec![interleaved(&case, Undisturbed, key("f", 2, 5), ("f", 5), 1000); 200], &["x 2..5 Mutex Opportunity certified"]);
}

#[test]
fn an_interleaving_excuses_its_own_remote_site_only() {
    let case = sections("read", "read", "");
    let [one, other] = [2, 3].map(|node| interleaved(&case, Undisturbed, key("f", 2, 5), ("g", node), 1000));
    expect(&case, std::slice::from_ref(&one), &["x 2..5 Mutex Opportunity certified"]);
    expect(&case, &[one, other], &["x: it was interleaved without harm"]);
}

#[test]
fn failing_runs_outweigh_lucky_passes() {
    let case = sections("write", "read", "");
    let overlapping = |outcome, runs| vec![interleaved(&case, outcome, key("f", 2, 5), ("f", 2), 100); runs];
    let passing = [vec![run(&case); 12], overlapping(Undisturbed, 1), overlapping(Perturbed, 3)].concat();
    expect(&case, &passing, &["x: it was interleaved without harm"]);
    expect(&case, &[passing, overlapping(Failed, 2)].concat(), &["x 2..5 Mutex Implicated certified"]);
}

#[test]
fn failing_runs_implicate_no_pair_without_a_race_unless_enough_runs_pass() {
    let case = sections("write", "read", "");
    let failing = vec![interleaved(&case, Failed, key("f", 2, 5), ("f", 2), 100); 5];
    expect(&case, &[vec![run(&case)], failing.clone()].concat(), &["x 2..5 Mutex Opportunity certified"]);
    expect(&case, &[vec![run(&case); 3], failing].concat(), &["x 2..5 Mutex Implicated certified"]);
}

#[test]
fn a_lock_over_a_mutex_is_taken_before_it_everywhere() {
    let case = parse(FORGOTTEN_MUTEX);
    let plan = expect(&case, &[run(&case)], &["x 1..3 Type Race certified"]);
    assert_eq!(
        operations(&case, &plan),
        ["f before 1: x acquire X", "f 3->4: x release 1", "g before 1: x acquire X", "g 2->3: x release 1"]
    );
    assert!(plan.locks[0].resumes);
}

#[test]
fn a_split_section_with_hot_rivals_keeps_its_mutex_and_leaves_them_alone() {
    let case = sections("read", "write", "ran g 2 1000000");
    let plan = expect(&case, &[run(&case)], &["x 2..5 Mutex Opportunity certified"]);
    assert_eq!(operations(&case, &plan), ["f before 2: x acquire X", "f 5->6: x release 2"]);
}

#[test]
fn a_possible_wait_is_guarded_and_an_observed_one_refused() {
    let case = parse(
        "fn f\n1: read x -> 2\n2: call g -> 3\n3: write x -> 4\n4: return\nfn g\n1: - -> 2 3\n2: sleep -> 3\n3: return\npair f 1 3 X",
    );
    let mut plan = expect(&case, &[run(&case)], &["x 1..3 Type Race guarded"]);
    plan.locks[0].pairs[0].tier = Tier::Certified;
    assert!(!check(&case.program, &plan).checked);
    expect(&case, &[Observed { waited: [(key("f", 1, 3), 5)].into(), ..run(&case) }], &["x: the thread waits between the two accesses"]);
}

#[test]
fn a_call_without_a_prototype_reaches_its_target() {
    let mut case = parse("fn f\n1: read x -> 2\n2: icall t -> 3\n3: write x -> 4\n4: return\nfn g\n1: sleep -> 2\n2: return\npair f 1 3 X");
    let NodeKind::Call(call) = &mut case.program.functions[0].nodes[2].kind else { panic!("a call") };
    call.callee = Callee::Indirect("void (ptr, ...)".to_owned());
    case.program.functions[1].signature = "void (ptr)".to_owned();
    expect(&case, &[run(&case)], &["x 1..3 Type Race guarded"]);
}

#[test]
fn a_pair_from_one_iteration_to_the_next_is_listed_and_not_locked() {
    let case = parse("fn f\n1: - -> 2\n2: read x -> 3\n3: write x -> 1 4\n4: return\npair f 2 3 X\npair f 3 2 X");
    expect(&case, &[run(&case)], &["x 2..3 Type Race certified", "x: it spans iterations of a loop"]);
}

#[test]
fn a_write_that_never_ran_is_a_rival_and_a_private_one_is_none() {
    let text = "fn f\n1: read x -> 2\n2: read x -> 3\n3: return\nfn g\n1: - -> 2 3\n2: write x -> 3\n3: return\npair f 1 2 X\n";
    let case = parse(&format!("{text}unrun g 2"));
    let plan = expect(&case, &[run(&case)], &["x 1..2 Type UnrunWrite certified"]);
    assert!(operations(&case, &plan).contains(&"g before 2: x acquire X".to_owned()));
    let case = parse(&format!("{text}ordered g 2"));
    expect(&case, &[run(&case)], &[]);
}

#[test]
fn a_field_and_a_global_that_are_used_together_share_a_lock() {
    let case = parse("fn f\n1: write T.8 -> 2\n2: write y -> 3\n3: return\nfn g\n1: read y -> 2\n2: read T.8 -> 3\n3: return");
    let links = ["f", "g"].map(|function| (key(function, 1, 2), Link { unlocked: 3, ..Link::default() })).into();
    expect(&case, &[Observed { links, ..run(&case) }], &["T::+8, y 1..2 Type Race certified"; 2]);
}

#[test]
fn a_field_is_locked_by_object_however_hot_one_instance_is() {
    let text = "fn f\n1: read T.8 -> 2\n2: - -> 3\n3: write T.8 -> 4\n4: return\npair f 1 3 X\n";
    let case = scalars(text);
    expect(&case, &[run(&case)], &["T::+8 1..3 Object Race certified"]);
    let case = scalars(&format!("{text}ran f 1 50000"));
    let mut observed = run(&case);
    observed.activity.entry(site("f", 1)).or_default().migrated = 50_000;
    expect(&case, &[observed], &["T::+8 1..3 Object Race certified"]);
}

#[test]
fn without_a_budget_only_repairs_are_left() {
    let case = parse(&format!("{INCREMENT}fn g\n1: read y -> 2\n2: write y -> 3\n3: return\npair g 1 2 X\nran f 1 1000000"));
    let runs = [run(&case), interleaved(&case, Failed, key("f", 1, 2), ("f", 2), 1)];
    let plan = repair(&case, &runs, &Options { max_overhead: 0.0, ..Options::default() });
    assert_eq!(outcome(&plan), ["x 1..2 Type Implicated certified", "y: over the time budget"]);
}

#[test]
fn a_hot_precaution_is_left_out_unless_it_is_for_a_harmful_race_or_the_budget_pays_for_it() {
    let case = parse("fn f\n1: read x -> 2\n2: read x -> 3\n3: return\nfn g\n1: write x -> 2\n2: return\npair f 1 2 X\nran f 1 1000000");
    expect(&case, &[run(&case)], &["x: over the time budget"]);
    let plan = repair(&case, &[run(&case)], &Options { max_overhead: 1e6, ..Options::default() });
    assert_eq!(outcome(&plan), ["x 1..2 Type Race certified"]);
    let case = parse(&format!("{INCREMENT}ran f 1 1000000"));
    expect(&case, &[run(&case)], &["x 1..2 Type Race certified"]);
}

#[test]
fn a_precaution_that_very_many_places_would_take_is_left_out() {
    for (writes, expected) in [(500, "x 1..2 Type Race certified"), (600, "x: over the size limit")] {
        let rivals: String = (1..=writes).map(|node| format!("{node}: write x -> {}\n", node + 1)).collect();
        let case = parse(&format!("fn f\n1: read x -> 2\n2: read x -> 3\n3: return\nfn g\n{rivals}{}: return\npair f 1 2 X", writes + 1));
        expect(&case, &[run(&case)], &[expected]);
    }
}

#[test]
fn a_race_that_is_too_dear_leaves_no_lock_at_its_accesses() {
    let case = parse(
        "fn f\n1: read x -> 2\n2: read y -> 2 3\n3: read x -> 4\n4: return\nfn g\n1: write x -> 2\n2: return
         pair f 1 3 X\nran f 1 1000\nran f 3 1000\nran g 1 1000\nran f 2 1000000000",
    );
    assert_eq!(expect(&case, &[run(&case)], &["x: over the time budget"]).locks, []);
}

#[test]
fn the_lock_of_a_harmful_race_grows_over_hot_code_only_within_the_budget() {
    let case = parse(
        "fn f\n1: read x -> 2\n2: write x -> 3\n3: read y -> 3 4\n4: read x -> 5\n5: return\npair f 1 2 X
         ran f 1 1000\nran f 2 1000\nran f 4 1000\nran f 3 1000000000",
    );
    let releases_early = |max_overhead| {
        let all = operations(&case, &repair(&case, &[run(&case)], &Options { max_overhead, ..Options::default() }));
        all.iter().any(|one| one.starts_with("f 2->3: x release"))
    };
    assert_eq!([5.0, 1e9].map(releases_early), [true, false]);
}

#[test]
fn a_walk_acquires_once_before_its_loop() {
    let case = parse("fn f\n1: read n -> 2\n2: - -> 3 4\n3: read x[] -> 2\n4: return\nfn g\n1: write x[] -> 2\n2: return\nran f 3 100");
    let plan = repair(&case, &[run(&case)], &Options::default());
    assert_eq!(operations(&case, &plan)[..2], ["f before 1: x[] acquire R", "f 2->4: x[] release 1"]);
}

#[test]
fn a_mutex_that_a_call_may_leak_puts_no_lock_around_an_event_loop() {
    let case = parse(
        "fn f\n1: read x -> 2\n2: lock m -> 3\n3: unlock m -> 4\n4: write x -> 5\n5: return\npair f 1 4 X
         fn leak\n1: lock m -> 2\n2: - -> 3 4\n3: unlock m -> 4\n4: return
         fn events\n1: - -> 2 3 4\n2: call leak -> 1\n3: call f -> 1\n4: return",
    );
    let plan = repair(&case, &[run(&case)], &Options::default());
    assert_eq!(operations(&case, &plan), ["f before 1: x acquire X", "f 4->5: x release 1"]);
}

/// A case whose accesses have eight bytes each.
fn scalars(text: &str) -> Case {
    let mut case = parse(text);
    for node in case.program.functions.iter_mut().flat_map(|function| &mut function.nodes) {
        if let NodeKind::Access(access) = &mut node.kind {
            access.bytes = Some(8);
        }
    }
    case
}

fn observations(runs: &[Observed]) -> Observations {
    Observations { runs: (0..).map(RunId).zip(runs.iter().cloned()).collect(), ..Observations::default() }
}

fn hardening(case: &Case, runs: &[Observed], options: &Options) -> Plan {
    let plan = decide::infer(
        &case.program,
        &observations(runs),
        "test",
        options,
        decide::Target::new(decide::NOWHERE, decide::MutexCalls::Seen),
        &|_| (),
    )
    .plan;
    assert_eq!(check(&case.program, &plan).wrong, []);
    plan
}

/// Each lock with its class, mechanism and pairs.
fn classes(case: &Case, options: &Options) -> Vec<String> {
    let plan = hardening(case, &[run(case)], options);
    let text = |lock: &model::plan::Lock| {
        let pairs: Vec<String> = lock.pairs.iter().map(|pair| format!("{}..{} {}", pair.head.0, pair.tail.0, pair.tier)).collect();
        format!("{} {:?} {:?}: {}", lock.class, lock.mechanism, lock.by, pairs.join(", "))
    };
    plan.locks.iter().map(text).collect()
}

fn region(function: &str, from: u32, to: u32) -> Region {
    Region { from: site(function, from), to: site(function, to), iterates: false }
}

#[test]
fn a_lost_update_is_one_atomic_instruction_and_other_pairs_of_its_variable_are_precautions() {
    let case = scalars(&format!("{INCREMENT}fn g\n1: read x -> 2\n2: read x -> 3\n3: return\npair g 1 2 X"));
    assert_eq!(classes(&case, &Options::default()), ["precaution Lock Type: 1..2 certified", "repair Atomic Type: 1..2 certified"]);
}

#[test]
fn the_check_before_a_racing_update_belongs_to_its_repair() {
    let case = scalars("fn f\n1: read x -> 2 4\n2: read x -> 3\n3: write x -> 4\n4: return\npair f 1 2 X\npair f 2 3 X");
    assert_eq!(classes(&case, &Options::default()), ["repair Atomic Type: 1..2 certified, 2..3 certified"]);
}

#[test]
fn a_harmful_race_that_needs_a_lock_of_ours_is_a_precaution_until_a_failure_shows_it() {
    let case = scalars("fn f\n1: read x -> 2\n2: read y -> 3\n3: write x -> 4\n4: return\npair f 1 3 X");
    assert_eq!(classes(&case, &Options::default()), ["precaution Lock Type: 1..3 certified"]);
    let options = Options { implicated: [[site("f", 1), site("f", 3)]].into(), ..Options::default() };
    assert_eq!(classes(&case, &options), ["repair Lock Type: 1..3 certified"]);
}

#[test]
fn a_harmful_race_shares_no_lock_with_weaker_evidence() {
    let text = |between: &str| {
        format!(
            "fn f\n1: read x -> 2\n2: {between} -> 3\n3: write x -> 4\n4: return\npair f 1 3 X
             fn g\n1: read x -> 2\n2: read x -> 3\n3: return\npair g 1 2 X"
        )
    };
    let apart = ["precaution Lock Type: 1..2 certified", "precaution Lock Type: 1..3 certified"];
    assert_eq!(classes(&parse(&text("-")), &Options::default()), apart);
    // Across a callback a race is not wrong on its face.
    assert_eq!(classes(&parse(&text("icall t")), &Options::default()).len(), 1);
}

#[test]
fn a_cold_precaution_shares_no_lock_with_a_hot_one() {
    let text = |count: u32| {
        format!(
            "fn f\n1: read x -> 2\n2: read x -> 3\n3: return\npair f 1 2 X\nran f 1 {count}
             fn g\n1: read x -> 2\n2: - -> 3\n3: read x -> 4\n4: return\npair g 1 3 X\nfn h\n1: write x -> 2\n2: return"
        )
    };
    assert_eq!(classes(&parse(&text(10)), &Options::default()), ["precaution Lock Type: 1..2 certified, 1..3 certified"]);
    assert_eq!(classes(&parse(&text(1_000_000)), &Options::default()), ["precaution Lock Type: 1..3 certified"]);
}

#[test]
fn a_lost_update_gets_its_instruction_however_hot_it_is_and_however_long_the_test_took() {
    for (count, cpu_ns) in [(1, 1_000), (100_000_000, 1_000), (100_000_000, 1_000_000_000_000)] {
        let case = scalars(&format!("{INCREMENT}ran f 1 {count}"));
        let observed = Observed { baseline: Some(Baseline { cpu_ns, wall_ns: cpu_ns }), ..run(&case) };
        let plan = hardening(&case, &[observed], &Options::default());
        let terms: Vec<_> = plan.locks.iter().map(|lock| (lock.class, lock.mechanism)).collect();
        assert_eq!((terms, plan.refused.len()), (vec![(Class::Repair, Mechanism::Atomic)], 0));
        assert_eq!(Vec::from_iter(plan.locks[0].evidence.iter().copied()), [Evidence::CheapRace]);
    }
}

#[test]
fn a_dependency_is_locked_only_in_a_program_without_async_code() {
    let plan = |file: &str, caller: &str| {
        let mut case = parse(&format!("{INCREMENT}fn task\n1: call f -> 2\n2: return\n"));
        for function in &mut case.program.functions {
            let (file, name) = if function.name == "task" { ("src/lib.rs", caller) } else { (file, "f") };
            for position in function.nodes.iter_mut().flat_map(|node| &mut node.source.0) {
                (position.file, position.function) = (file.to_owned(), name.to_owned());
            }
        }
        repair(&case, &[run(&case)], &Options::default())
    };
    assert_eq!(outcome(&plan("/tokio/src/lib.rs", "{async_fn#0}")), ["x: it lies in a dependency of an async program"]);
    assert_eq!([plan("/tokio/src/lib.rs", "task"), plan("src/lib.rs", "{async_fn#0}")].map(|plan| plan.locks.len()), [1, 1]);
}

#[test]
fn an_update_that_cannot_be_an_instruction_is_a_repair_only_after_a_failure() {
    let case = scalars(INCREMENT);
    for (implicated, class) in [(None, Class::Precaution), (Some([site("f", 1), site("f", 2)]), Class::Repair)] {
        let mut plan = hardening(&case, &[run(&case)], &Options { implicated: implicated.into_iter().collect(), ..Options::default() });
        let certificate = decide::reclassify(&case.program, &mut plan, &[LockId(0)]);
        assert_eq!((plan.class(LockId(0)), certificate.map(|new| new.checked)), (class, implicated.is_none().then_some(true)));
        assert_eq!(
            plan.locks[0].evidence.iter().copied().next(),
            Some(if implicated.is_some() { Evidence::Failure } else { Evidence::HarmfulRace })
        );
    }
}

/// `x++`, a node, and then two more accesses.
fn update_and(between: &str, [third, fourth]: [&str; 2]) -> Case {
    scalars(&format!(
        "fn f\n1: read x -> 2\n2: write x -> 3\n3: {between} -> 4\n4: {third}\n5: {fourth} -> 6\n6: return
         pair f 1 2 X\npair f 2 4 X\npair f 4 5 X"
    ))
}

#[test]
fn an_update_and_the_wrap_around_after_it_are_one_repair() {
    let case = update_and("-", ["read x -> 5 6", "write x"]);
    assert_eq!(classes(&case, &Options::default()), ["repair Atomic Type: 1..2 certified, 2..4 certified, 4..5 certified"]);
    let mut plan = hardening(&case, &[run(&case)], &Options::default());
    assert!(decide::reclassify(&case.program, &mut plan, &[LockId(0)]).is_none(), "it is a repair also as a lock");
    let case = update_and("read y", ["read x -> 5 6", "write x"]);
    assert_eq!(classes(&case, &Options::default()), ["repair Lock Type: 1..2 certified, 2..4 certified, 4..5 certified"]);
}

#[test]
fn a_chain_makes_no_lock_of_two_updates_nor_one_over_unknown_code() {
    let repairs = |case: Case| Vec::from_iter(classes(&case, &Options::default()).into_iter().filter(|lock| lock.starts_with("repair")));
    assert_eq!(repairs(update_and("-", ["read x -> 5", "write x"])), ["repair Atomic Type: 1..2 certified, 4..5 certified"]);
    assert_eq!(repairs(update_and("icall t", ["read x -> 5 6", "write x"])), ["repair Atomic Type: 1..2 certified"]);
}

#[test]
fn a_chain_goes_through_a_call_that_races_on_its_variable() {
    // `if (x > limit) flush(); x = x + y;`
    let case = scalars(
        "fn f\n1: read x -> 2 3\n2: call g -> 3\n3: read x -> 4\n4: read y -> 5\n5: write x -> 6\n6: return
         fn g\n1: icall t -> 2\n2: write x -> 3\n3: return
         pair f 1 2 X via f 1 g 2\npair f 2 3 X via g 2 f 3\npair f 1 3 X\npair f 3 5 X",
    );
    let locks = classes(&case, &Options { implicated: [[site("f", 3), site("f", 5)]].into(), ..Options::default() });
    let repair = locks.iter().find(|lock| lock.starts_with("repair")).expect("a repair");
    assert!(["1..2", "1..3", "2..3", "3..5"].iter().all(|pair| repair.contains(pair)), "{locks:?}");
}

#[test]
fn an_experiment_makes_a_pair_a_repair_with_the_same_mechanism() {
    let case = sections("read", "write", "");
    assert_eq!(classes(&case, &Options::default()), ["precaution Lock Mutex: 2..5 certified"]);
    let cycle = Constraint::Exclusive(vec![region("f", 2, 5), region("g", 2, 2)]);
    let proposals = decide::proposals(&case.program, &observations(&[run(&case)]), &Options::default(), vec![cycle.clone()]);
    let [pair, regions] = &proposals[..] else { panic!("{proposals:?}") };
    assert_eq!((&pair.pairs[..], &regions.constraint), (&[[site("f", 2), site("f", 5)]][..], &cycle));
    let options =
        Options { constraints: vec![pair.constraint.clone()], implicated: pair.pairs.iter().copied().collect(), ..Options::default() };
    assert_eq!(classes(&case, &options), ["repair Lock Mutex: 2..5 certified"]);
}

#[test]
fn a_gap_with_no_call_is_a_precaution_unless_passing_runs_excuse_it() {
    let case = sections_around("-", "read", "read", "");
    assert_eq!(classes(&case, &Options::default()), ["precaution Lock Mutex: 2..5 certified", "precaution Lock Mutex: 3..4 certified"]);
    let runs = [2, 3].map(|node| interleaved(&case, Undisturbed, key("f", 2, 5), ("g", node), 1000));
    expect(&case, &runs, &["x: it was interleaved without harm"]);
}

#[test]
fn failing_runs_that_no_repair_explains_are_counted() {
    let case = parse(INCREMENT);
    let runs = [run(&case), interleaved(&case, Failed, key("f", 1, 2), ("f", 2), 1), Observed { outcome: Failed, ..run(&case) }];
    assert_eq!(hardening(&case, &runs, &Options::default()).unexplained_failures, 1);
}

#[test]
fn a_reservation_that_closes_a_cycle_of_mutexes_is_guarded() {
    let split = "fn f\n1: lock m -> 2\n2: read x -> 3\n3: unlock m -> 4\n4: lock n -> 5\n5: unlock n -> 6
        6: lock m -> 7\n7: write x -> 8\n8: unlock m -> 9\n9: return\nheld f 2 m\nheld f 7 m\npair f 2 7 X\n";
    assert_eq!(classes(&parse(split), &Options::default()), ["precaution Lock Mutex: 2..7 certified"]);
    let nested = "fn g\n1: lock n -> 2\n2: lock m -> 3\n3: unlock m -> 4\n4: unlock n -> 5\n5: return";
    assert_eq!(classes(&parse(&format!("{split}{nested}")), &Options::default()), ["precaution Lock Mutex: 2..7 guarded"]);
}

/// The tiers of a case's pairs if each lock takes a global mutex, in the plan's order.
fn tiers_when_taking(text: &str, mutexes: &[&str]) -> Vec<Tier> {
    let case = parse(text);
    let mut plan = hardening(&case, &[run(&case)], &Options::default());
    assert_eq!(plan.locks.len(), mutexes.len());
    for (n, name) in mutexes.iter().enumerate() {
        plan.locks[n].by = Key::Mutex;
        plan.locks[LockId::new(n).index()].address = Address::of(&Place::Global { name: (*name).to_owned(), offset: 0 });
    }
    inference::check::judge_plan(&case.program, &plan).1
}

const N_THEN_M: &str = "fn nested\n1: lock n -> 2\n2: lock m -> 3\n3: unlock m -> 4\n4: unlock n -> 5\n5: return\n";

#[test]
fn a_taken_mutex_without_a_name_may_be_any_on_a_cycle() {
    let text = format!("{N_THEN_M}fn f\n1: read x -> 2\n2: lock n -> 3\n3: unlock n -> 4\n4: write x -> 5\n5: return\npair f 1 4 X");
    assert_eq!(["n", "m", "unknown"].map(|mutex| tiers_when_taking(&text, &[mutex])[0]), [Tier::Certified, Tier::Guarded, Tier::Guarded]);
}

#[test]
fn a_mutex_that_is_taken_within_another_take_is_ordered_after_it() {
    let text = format!(
        "{N_THEN_M}fn f\n1: read x -> 2\n2: call g -> 3\n3: write x -> 4\n4: return\npair f 1 3 X
         fn g\n1: read y -> 2\n2: write y -> 3\n3: return\npair g 1 2 X"
    );
    assert_eq!([["n", "m"], ["m", "n"]].map(|mutexes| tiers_when_taking(&text, &mutexes)[0]), [Tier::Certified, Tier::Guarded]);
}

#[test]
fn no_precaution_reaches_from_an_update_over_a_callback() {
    let text = |first: &str| {
        format!(
            "fn f\n1: lock m -> 2\n2: {first} x -> 3\n3: unlock m -> 4\n4: icall t -> 5\n5: lock m -> 6\n6: write x -> 7\n7: unlock m -> 8
             8: return\nheld f 2 m\nheld f 6 m\npair f 2 6 X"
        )
    };
    let [update, check] = ["write", "read"].map(|first| parse(&text(first)));
    expect(&update, &[run(&update)], &["x: it encloses work that threads do in parallel"]);
    expect(&check, &[run(&check)], &["x 2..6 Mutex Opportunity certified"]);
}

#[test]
fn a_pair_across_its_own_mutex_is_refused_if_the_hoist_is_hot() {
    let case = parse(
        "fn f\n1: read x -> 2\n2: lock m -> 3\n3: write x -> 4\n4: unlock m -> 5\n5: return\nheld f 3 m\npair f 1 3 X
         fn g\n1: lock m -> 2\n2: write y -> 3\n3: - -> 4 5\n4: write x -> 5\n5: unlock m -> 6\n6: return
         held g 2 m\nheld g 4 m\nran g 2 1000000",
    );
    let plan = expect(&case, &[run(&case)], &["x: over the time budget"]);
    assert!(plan.refused[0].why.contains("before a busy mutex"), "{}", plan.refused[0].why);
    let plan = repair(&case, &[run(&case), interleaved(&case, Failed, key("f", 1, 3), ("g", 4), 1)], &Options::default());
    assert!(operations(&case, &plan).contains(&"g before 1: x acquire X".to_owned()), "a repair is hoisted at any cost");
}

#[test]
fn thresholds_of_the_user_refuse_a_pair() {
    let case = parse(INCREMENT);
    let mut options = Options::default();
    options.config.confidence = 100;
    assert_eq!(outcome(&repair(&case, &[run(&case)], &options)), ["x: it is below the threshold of --confidence"]);
    let options = Options { variable_budget: Some(inference::Budget { per_mille: 0, free: 0 }), ..Options::default() };
    assert_eq!(outcome(&repair(&case, &[run(&case)], &options)), ["x: over budget"]);
}
