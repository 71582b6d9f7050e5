//! Tests of `replay`.

use super::*;

#[test]
fn a_long_timeline_keeps_the_critical_step_and_the_end() {
    let timeline = "step\n1 a\n2 b\n3 c ×5\n8 d\n9 e\n10 f\n11 g\n";
    let brief = "step\n  ...  1 row (-v shows all)\n2 b\n3 c ×5  <- critical step\n8 d\n  ...  2 rows (-v shows all)\n11 g\n";
    assert_eq!(abridged(timeline, Some(4), None, &[], 1), brief);
    assert_eq!(abridged(timeline, None, Some(4), &[], 1), brief.replace("  <- critical step", ""));
    assert_eq!(abridged(timeline, None, None, &[], usize::MAX), timeline);
    let in_rust = format!("{timeline}12 h (/rustc/a.rs:1)\n");
    assert_eq!(abridged(&in_rust, Some(4), None, &[], 1), format!("{brief}  ...  1 row (-v shows all)\n"));
}
