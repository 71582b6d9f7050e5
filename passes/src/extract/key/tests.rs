//! Tests of keys.

use super::*;

#[test]
fn numeric_suffixes_do_not_count() {
    for (name, stem) in [("struct.S", "struct.S"), ("struct.S.12", "struct.S"), ("f.cold", "f.cold"), (".5", ".5"), ("a.b.7", "a.b")] {
        assert_eq!(without_number(name), stem);
    }
    assert_eq!(without_numbers("%struct.S.3 = type { %union.u.12, [4 x i8], %a.5b }"), "%struct.S = type { %union.u, [4 x i8], %a.5b }");
}
