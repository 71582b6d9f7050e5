//! Tests of `suppressions`.

use super::*;

#[test]
fn patterns_match_as_those_of_the_sanitizers() {
    for pattern in ["Queue", "^ns::", "pop$", "^ns::Queue::pop$", "ns*pop", "*", "^ns*::*p$"] {
        assert!(matches(pattern, "ns::Queue::pop"), "{pattern}");
    }
    for pattern in ["", "^Queue", "Queue$", "pop*ns", "^ns$", "queue"] {
        assert!(!matches(pattern, "ns::Queue::pop"), "{pattern}");
    }
}

#[test]
fn only_race_lines_count_and_race_top_only_for_the_innermost_frame() {
    let all = Suppressions::parse("# race:a\n race:b\nrace_top:c\nthread:d\n");
    assert_eq!(
        [("a", 0), ("b", 3), ("c", 0), ("c", 1), ("d", 0)].map(|(name, depth)| all.cover(name, depth)),
        [false, true, true, false, false]
    );
}

#[test]
fn the_file_is_one_option_among_others() {
    let options = ["a=1:suppressions=x.txt:b=2", "suppressions='a b' print_suppressions=1", "print_suppressions=1", "suppressions="];
    assert_eq!(options.map(named), [Some("x.txt"), Some("a b"), None, None]);
}
