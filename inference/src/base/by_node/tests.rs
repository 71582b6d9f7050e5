//! Tests of `by_node`.

use super::*;

#[test]
fn nodes_keep_what_they_have_and_others_have_nothing() {
    let mut table = ByNode::default();
    let function = |nodes: &[(u32, &[u8])]| nodes.iter().map(|&(n, items)| (NodeId(n), items.to_vec())).collect::<Vec<_>>();
    table.push(function(&[]));
    table.push(function(&[(2, &[7, 8]), (3, &[]), (5, &[9])]));
    table.push(function(&[(0, &[1])]));
    let at = |f, n| table.of_node(FunctionId(f), NodeId(n)).to_vec();
    assert_eq!([at(0, 2), at(1, 2), at(1, 3), at(1, 5), at(2, 0), at(2, 5)], [vec![], vec![7, 8], vec![], vec![9], vec![1], vec![]]);
    assert_eq!(table.of_function(FunctionId(1)).map(|(node, _)| node.0).collect::<Vec<_>>(), [2, 5]);
    assert_eq!([0, 1, 2].map(|f| table.items_of(FunctionId(f)).to_vec()), [vec![], vec![7, 8, 9], vec![1]]);
    assert_eq!(table.len(), 3);
}
