//! Judges output in the Test Anything Protocol, versions 12 to 14. Indented subtests count by their parent's line.

/// Why a stream fails, if it does.
#[must_use]
pub fn fault(output: &str) -> Option<&'static str> {
    let (mut plan, mut tests) = (None, 0_u64);
    for line in output.lines() {
        let is = |word: &str| line.strip_prefix(word).is_some_and(|rest| rest.is_empty() || rest.starts_with(' '));
        if line.starts_with("Bail out!") {
            return Some("the test bails out");
        }
        if is("not ok") && !is_excused(line) {
            return Some("the test prints `not ok`");
        }
        tests += u64::from(is("ok") || is("not ok"));
        plan = plan.or_else(|| line.strip_prefix("1..")?.split([' ', '#']).next()?.parse::<u64>().ok());
    }
    plan.is_some_and(|planned| planned != tests).then_some("the number of results that the test prints differs from its TAP plan")
}

/// Whether a result has a `todo` directive, in any case. Meson and Automake let no `skip` excuse a failure.
fn is_excused(line: &str) -> bool {
    let is_directive = |text: &str| text.trim_start().get(..4).is_some_and(|word| word.eq_ignore_ascii_case("todo"));
    line.match_indices('#').any(|(at, _)| !line[..at].ends_with('\\') && is_directive(&line[at + 1..]))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stream_fails_by_a_result_its_plan_or_bailing_out() {
        for passing in ["1..2\nok 1\nok", "ok 1\n1..1", "1..0 # SKIP no device", "1..1\nnot ok 1 # todo later", "    not ok 1\nok\nokay"] {
            assert_eq!(fault(passing), None, "{passing}");
        }
        for failing in ["1..1\nnot ok", "not ok # SKIP", "1..2\nok 1", "1..1\nok\nBail out! x", "not ok 1 - \\# todo"] {
            assert!(fault(failing).is_some(), "{failing}");
        }
    }
}
