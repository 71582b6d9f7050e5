//! Tests of `tried`.

use super::*;

#[test]
fn only_a_file_that_always_fails_where_the_original_mostly_passes_has_failed() {
    let runs = |text: &'static str| {
        let mut signs = text.chars();
        move || Ok(signs.next().expect("a run") == '+')
    };
    for (original, hardened, ending) in [
        ("+++", "--", Ending::Failed),
        ("-+-++", "----", Ending::Failed),
        ("+", "+", Ending::Flaky),
        ("++", "-+", Ending::Flaky),
        ("+---", "---", Ending::Unknown),
    ] {
        assert_eq!(after_failure(runs(original), runs(hardened)).expect("no error"), ending, "{original} {hardened}");
    }
}
