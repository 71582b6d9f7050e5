//! Tests of `infer`.

use super::*;

#[test]
fn a_region_names_the_unprotected_paths_of_all_its_pairs() {
    let plan: Plan = toml::from_str(include_str!("../../../tests/harden/golden/plan-3.toml")).expect("a plan");
    let mut lock = plan.locks[0].clone();
    lock.pairs.push(Pair { except: Some("sleep".to_owned()), ..lock.pairs[0].clone() });
    assert!(pair_line(&lock.pairs[0], &lock, Class::Repair, Detail::Brief).ends_with("not on paths through sleep"));
}

#[test]
fn a_long_list_is_cut_and_counted() {
    let lines = |count: u32, detail| listed((0..count).map(|n| n.to_string()), "", "more lock", detail);
    assert_eq!(lines(4, Detail::Brief), ["0", "1", "2", "3"]);
    assert_eq!(lines(9, Detail::Brief), ["0", "1", "2", "… and 6 more locks (-v)"]);
    assert_eq!(lines(9, Detail::Full).len(), 9);
}
