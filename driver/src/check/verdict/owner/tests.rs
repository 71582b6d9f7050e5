//! Tests of `owner`.

use super::*;

/// A letter is a function, a capital one of a library; `*` is a call through a pointer.
fn frames(text: &str) -> Vec<Frame> {
    let letters: Vec<char> = text.chars().collect();
    let frame = |(at, &letter): (usize, &char)| Frame {
        function: FunctionId(letter.into()),
        callee: letters.get(at + 1).filter(|&&next| next != '*').map(|&next| FunctionId(next.into())),
        is_from_library: letter.is_uppercase(),
    };
    letters.iter().enumerate().filter(|(_, letter)| **letter != '*').map(frame).collect()
}

#[test]
fn only_threads_of_the_code_under_test_have_its_timers() {
    use {Owner::*, TimerKind::*};
    for (kind, stack, creation, expected) in [
        (Timeout, "mL", "", Test),
        (Timeout, "wL", "m", Test),
        (Timeout, "wL", "m*t", Test),
        (Timeout, "wL", "m*tC", Test),
        (Sleep, "W*c", "mP", Test),
        (Sleep, "w", "mp", Test),
        (Sleep, "WL", "m*tP", CodeUnderTest),
        (Timeout, "w", "m*tp", CodeUnderTest),
    ] {
        assert_eq!(owner(kind, &frames(stack), &frames(creation)), expected, "{stack} {creation}");
    }
}
