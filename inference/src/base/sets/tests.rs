//! Tests of `sets`.

use super::*;

#[test]
fn a_set_forgets_what_was_taken_out() {
    let mut set: Set<NodeId> = [1, 64, 200].into_iter().map(NodeId).collect();
    assert!(set.remove(NodeId(200)) && !set.remove(NodeId(7)));
    assert_eq!(set, [64, 1].into_iter().map(NodeId).collect());
    assert_eq!(set.iter().collect::<Vec<_>>(), [NodeId(1), NodeId(64)]);
    set.intersect(&[1].into_iter().map(NodeId).collect());
    assert_eq!((set.len(), set.contains(NodeId(64))), (1, false));
    assert!(!set.unite(&[1].into_iter().map(NodeId).collect()));
    assert!(set.unite(&[130].into_iter().map(NodeId).collect()));
}
