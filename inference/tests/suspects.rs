//! Suspects from the code alone.

use inference::decide::{self, Suspect};

use crate::support::{parse, site};

const HOLDER: &str = "fn holder\n1: lock m -> 2\n2: read x -> 3\n3: write x -> 4\n4: unlock m -> 5\n5: return\n";
const UPDATE: &str = "1: read x -> 2\n2: write x -> 3\n3: return\n";

fn suspects(text: &str) -> Vec<Suspect> {
    decide::suspects(&parse(&format!("{HOLDER}{text}")).program, str::to_owned)
}

#[test]
fn a_function_that_main_calls_once_is_named_with_its_rivals() {
    let [found] = &suspects(&format!("fn f\n{UPDATE}fn main\n1: call f -> 2\n2: return\n"))[..] else { panic!("not one suspect") };
    assert_eq!(found.sites, [site("f", 1), site("f", 2)]);
    assert_eq!(found.rivals, [site("holder", 2), site("holder", 3)]);
    assert_eq!(found.locks, [site("holder", 1)]);
    assert!(found.is_likely);
}

#[test]
fn a_majority_without_the_mutex_gives_only_leads() {
    let found = suspects(&format!("fn f\n{UPDATE}fn g\n{UPDATE}"));
    assert_eq!(Vec::from_iter(found.iter().map(|one| one.is_likely)), [false, false]);
}

#[test]
fn a_split_section_ranks_above_a_check_before_the_lock() {
    let found = suspects(
        "fn f\n1: read x -> 2\n2: lock m -> 3\n3: write x -> 4\n4: unlock m -> 5\n5: return
        fn g\n1: lock m -> 2\n2: read x -> 3\n3: unlock m -> 4\n4: lock m -> 5\n5: write x -> 6\n6: unlock m -> 7\n7: return\n",
    );
    let found = Vec::from_iter(found.into_iter().map(|one| (one.sites, one.is_likely)));
    assert_eq!(found, [(vec![site("g", 3), site("g", 4)], true), (vec![site("f", 1)], false)]);
}
