//! Tests of `options`.

use super::*;

#[test]
fn only_times_that_can_pass_are_read() {
    assert_eq!(seconds("1.5"), Ok(Duration::from_millis(1500)));
    for wrong in ["0", "-1", "nan", "inf", "1e300", "soon", ""] {
        assert!(seconds(wrong).is_err(), "{wrong}");
    }
}
