//! Tests of `coincidences`.

use model::profile::PairKey;

use super::*;

#[test]
fn only_a_failing_run_that_a_repair_explains_loses_its_other_interleavings() {
    let (head, remote) = (SiteKey(1), SiteKey(9));
    let run = |outcome, tails: &[u64]| {
        let victim = |tail| Victim::Pair(PairKey { head, tail, first: head, second: tail });
        let interleavings = tails.iter().map(|&tail| ((victim(SiteKey(tail)), remote), 1)).collect();
        Observed { outcome, interleavings, ..Observed::default() }
    };
    for (outcome, before, after) in
        [(Outcome::Failed, [2, 3], &[2][..]), (Outcome::Failed, [3, 4], &[3, 4]), (Outcome::Perturbed, [2, 3], &[2, 3])]
    {
        let mut observed = run(outcome, &before);
        forget_in(&mut observed, &[[head, SiteKey(2)]].into());
        assert_eq!(observed, run(outcome, after));
    }
}
