//! The numbering of components.

use super::components;

#[test]
fn components_are_numbered_against_the_edges() {
    // 0 -> 1 <-> 2 -> 3, 4 -> 4
    assert_eq!(components(&[vec![1], vec![2], vec![1, 3], vec![], vec![4]]), [2, 1, 1, 0, 3]);
    assert_eq!(components(&[]), Vec::<usize>::new());
}
