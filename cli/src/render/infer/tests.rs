//! Tests of `infer`.

use super::*;

#[test]
fn a_region_names_the_unprotected_paths_of_all_its_pairs() {
    let plan: Plan = toml::from_str(include_str!("../../../tests/harden/golden/plan-3.toml")).expect("a plan");
    let mut lock = plan.locks[0].clone();
    lock.pairs.push(Pair { except: Some("sleep".to_owned()), ..lock.pairs[0].clone() });
    assert!(pair_line(&lock.pairs[0], &lock).ends_with("not on paths through sleep"));
}
