//! Tests of `weaken`.

use model::ids::{FunctionKey, SiteKey};

use super::*;
use Operation::{Compare, Fence, Load, Store, Update};
use Order::{AcqRel, Acquire, Relaxed, Release, SeqCst};

/// Any one of `enough` is a repair: sites by number, each with the least order that it needs.
fn check(sites: &[(Operation, Order)], enough: &[&[(usize, Order)]], expected: &[Order]) {
    let site = |&(operation, order): &(Operation, Order)| {
        let (orders, position) = (Orders::single(order), Default::default());
        OrderSite { function: FunctionKey(0), site: SiteKey(0), operation, orders, is_call: false, position }
    };
    let holds =
        |tried: &[Orders], needs: &[(usize, Order)]| needs.iter().all(|&(at, least)| tried[at].order.join(least) == tried[at].order);
    let found = weakest(&sites.iter().map(site).collect::<Vec<_>>(), |tried| Ok::<_, ()>(enough.iter().any(|needs| holds(tried, needs))));
    assert_eq!(found.map(|all| all.iter().map(|orders| orders.order).collect::<Vec<_>>()), Ok(expected.to_vec()));
}

#[test]
fn only_what_is_needed_stays_and_no_stronger_than_needed() {
    check(&[(Store, Relaxed), (Store, Relaxed), (Load, Relaxed)], &[&[(1, Release), (2, Acquire)]], &[Relaxed, Release, Acquire]);
    check(&[(Update, Relaxed), (Compare, Relaxed)], &[&[(1, Release)]], &[Relaxed, Release]);
    check(&[(Update, Release), (Load, Acquire)], &[&[(0, Acquire)]], &[AcqRel, Acquire]);
}

#[test]
fn one_fence_is_preferred_to_two_accesses() {
    check(
        &[(Fence, AcqRel), (Store, Relaxed), (Load, Relaxed)],
        &[&[(1, SeqCst), (2, SeqCst)], &[(0, SeqCst)]],
        &[SeqCst, Relaxed, Relaxed],
    );
}
