//! Only a witness makes a lock permanent, also in code that the profile saw in one thread.

use inference::Options;
use inference::decide::{self, MutexCalls, Target};
use inference::witness::{Party, Witness};
use inference::{Rule, Selector};
use model::constraint::{Constraint, Region};
use model::evidence::Evidence;
use model::ids::{RunId, SiteKey};
use model::observation::{Observations, Observed};
use model::plan::{Plan, Tier};

use crate::support::observed::run;
use crate::support::{Case, parse, site};

/// An update in two critical sections, and a write in one.
const SPLIT: &str = "fn f\n1: lock m -> 2\n2: read x -> 3\n3: unlock m -> 4\n4: lock m -> 5\n5: write x -> 6\n6: unlock m -> 7\n7: return
    fn g\n1: lock m -> 2\n2: write x -> 3\n3: unlock m -> 4\n4: return\nheld f 2 m\nheld f 5 m\nheld g 2 m\npair f 2 5 X\n";

const FORGOTTEN: &str = "fn f\n1: read x -> 2\n2: write x -> 3\n3: return
    fn g\n1: lock m -> 2\n2: read x -> 3\n3: write x -> 4\n4: unlock m -> 5\n5: return\nheld g 2 m\nheld g 3 m\npair f 1 2 X\n";

fn profile(observed: Observed) -> Observations {
    Observations { runs: [(RunId(0), observed)].into(), ..Observations::default() }
}

fn sequential(case: &Case) -> Observations {
    let mut observed = run(case);
    observed.run.met.clear();
    observed.run.sites.values_mut().for_each(|seen| seen.shared = 0);
    observed.activity.values_mut().for_each(|activity| activity.threaded = false);
    profile(observed)
}

fn plan(case: &Case, observations: &Observations, options: &Options, witnessed: &[SiteKey], tentative: &[Constraint]) -> Plan {
    let party = |&site: &SiteKey| Party { sites: vec![site], writes: true, is_at_fault: true, ..Party::default() };
    let witness = Witness { parties: witnessed.iter().map(party).collect(), data: witnessed.to_vec(), ..Witness::default() };
    let witnesses = Vec::from_iter((!witnessed.is_empty()).then_some(witness));
    let mut target = Target::new(decide::NOWHERE, MutexCalls::Seen);
    (target.witnesses, target.tentative) = (&witnesses, tentative);
    let plan = decide::infer(&case.program, observations, "test", options, target, &|_| ()).plan;
    assert_eq!(decide::check(&case.program, &plan).wrong, []);
    plan
}

/// The class of each lock, with the worst tier of its pairs.
fn locks(case: &Case, observations: &Observations, options: &Options, witnessed: &[SiteKey], tentative: &[Constraint]) -> Vec<String> {
    let plan = plan(case, observations, options, witnessed, tentative);
    let worst = |lock: &model::plan::Lock| lock.pairs.iter().map(|pair| pair.tier).max().expect("a pair");
    plan.locks.iter().map(|lock| format!("{} {}", lock.class, worst(lock))).collect()
}

fn exclusion() -> Constraint {
    let region = |function, from, to| Region { from: site(function, from), to: site(function, to), iterates: false };
    Constraint::Exclusive(vec![region("f", 2, 5), region("g", 2, 2)])
}

#[test]
fn a_break_of_the_discipline_is_a_repair_only_with_a_witness_in_it() {
    for case in [parse(SPLIT), parse(FORGOTTEN)] {
        let with = |witnessed: &[SiteKey]| locks(&case, &sequential(&case), &Options::default(), witnessed, &[]);
        assert_eq!(with(&[]), ["precaution certified"]);
        assert_eq!(with(&[site("f", 2), site("g", 2)]), ["repair certified"]);
    }
}

#[test]
fn a_constraint_on_sequential_code_is_taken_before_the_mutex_of_the_program() {
    let options = Options { constraints: vec![exclusion()], ..Options::default() };
    for main in ["", "fn main\n1: call f -> 2\n2: call g -> 3\n3: return"] {
        let case = parse(&format!("{SPLIT}{main}"));
        assert_eq!(locks(&case, &sequential(&case), &options, &[], &[]), ["repair certified"]);
    }
}

#[test]
fn a_constraint_against_a_result_that_may_be_right_is_a_precaution() {
    let case = parse(&SPLIT.replace("3: unlock m -> 4\n4: lock", "3: unlock m -> 8\n8: icall t -> 4\n4: lock"));
    let options = Options { constraints: vec![exclusion()], ..Options::default() };
    let found = locks(&case, &sequential(&case), &options, &[], &[exclusion()]);
    assert!(matches!(&found[..], [only] if only.starts_with("precaution")), "{found:?}");
}

#[test]
fn no_serial_order_loses_an_update_but_one_may_come_between_two_reads() {
    for (second, expected) in [("5: write x", true), ("5: read x", false)] {
        let case = parse(&SPLIT.replace("5: write x", second));
        assert_eq!(decide::is_unserializable(&case.program, &profile(run(&case)), &Options::default(), &exclusion()), expected);
    }
}

#[test]
fn a_rule_of_the_user_counts_as_a_witness() {
    let mut options = Options::default();
    options.rules.list.push(Rule::Require(Selector { function: Some("f".to_owned()), ..Selector::default() }));
    for case in [parse(SPLIT), parse(FORGOTTEN)] {
        assert_eq!(locks(&case, &sequential(&case), &options, &[], &[]), ["repair certified"]);
    }
}

#[test]
fn the_plan_says_why_each_lock_exists() {
    let strongest = |plan: Plan| Vec::from_iter(plan.locks.iter().filter_map(|lock| lock.evidence.first().copied()));
    let (case, plain, mut ruled) = (parse(SPLIT), Options::default(), Options::default());
    ruled.rules.list.push(Rule::Require(Selector { function: Some("f".to_owned()), ..Selector::default() }));
    let failing = Options { constraints: vec![exclusion()], ..Options::default() };
    for (options, witnessed, evidence) in [
        (&plain, &[][..], Evidence::Break),
        (&plain, &[site("f", 2), site("g", 2)], Evidence::Witness),
        (&ruled, &[], Evidence::Rule),
        (&failing, &[], Evidence::Failure),
    ] {
        assert_eq!(strongest(plan(&case, &sequential(&case), options, witnessed, &[])), [evidence]);
    }
}

#[test]
fn a_guess_stays_a_precaution_beside_a_repair_of_the_same_data() {
    let body = "1: read x -> 2\n2: read y -> 3\n3: write x -> 4\n4: return\n";
    let case = parse(&format!("fn f\n{body}fn g\n{body}"));
    let witness = |function, is_precaution| {
        let sites = vec![site(function, 1), site(function, 3)];
        let party = Party { sites: sites.clone(), writes: true, is_at_fault: true, ..Party::default() };
        // A first use has no siblings.
        Witness { parties: vec![party], data: sites, is_precaution, is_first_use: !is_precaution, ..Witness::default() }
    };
    let evidence = |witnesses: &[Witness]| {
        let mut target = Target::new(decide::NOWHERE, MutexCalls::Seen);
        target.witnesses = witnesses;
        let plan = decide::infer(&case.program, &sequential(&case), "test", &Options::default(), target, &|_| ()).plan;
        assert_eq!(decide::check(&case.program, &plan).wrong, []);
        Vec::from_iter(plan.locks.iter().flat_map(|lock| lock.evidence.iter().copied()))
    };
    assert_eq!(evidence(&[witness("f", false), witness("g", true)]), [Evidence::Overlap, Evidence::Witness]);
    assert_eq!(evidence(&[witness("f", false), witness("f", true)]), [Evidence::Witness]);
}

#[test]
fn a_guard_on_a_cycle_with_a_precaution_keeps_its_own_lock() {
    let update = |name, data, between| format!("fn {name}\n1: read {data} -> 2\n2: {between} -> 3\n3: write {data} -> 4\n4: return\n");
    let case = parse(&[update("f", "x", "-"), update("g", "x", "call h"), update("h", "y", "-"), update("k", "y", "call f")].concat());
    let sites = |function| vec![site(function, 1), site(function, 3)];
    let party = |function| Party { sites: sites(function), writes: true, is_at_fault: true, ..Party::default() };
    let (parties, data) = (vec![party("f"), party("g")], [sites("f"), sites("g")].concat());
    let witnesses = [Witness { parties, data, is_precaution: true, ..Witness::default() }];
    let mut target = Target::new(decide::NOWHERE, MutexCalls::Seen);
    target.witnesses = &witnesses;
    let plan = decide::infer(&case.program, &sequential(&case), "test", &Options::default(), target, &|_| ()).plan;
    assert_eq!(decide::check(&case.program, &plan).wrong, []);
    let evidence = Vec::from_iter(plan.locks.iter().map(|lock| Vec::from_iter(lock.evidence.iter().copied())));
    assert_eq!(evidence, [[Evidence::StaticState], [Evidence::Overlap]]);
    assert!(plan.locks.iter().flat_map(|lock| &lock.pairs).all(|pair| pair.tier == Tier::Certified), "{plan:?}");
}
