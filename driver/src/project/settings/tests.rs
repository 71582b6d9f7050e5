//! Tests of `settings`.

use super::*;

#[test]
fn each_mistake_is_reported_with_its_line() {
    for (text, expected) in [
        ("\nbudgett = 3", "atomfix.toml:2: unknown field `budgett`"),
        ("[[ignore]]\nfile = 'a'\nfunc = 'f'", "atomfix.toml:3: unknown field `func`"),
        ("\n\n[[require]]", "atomfix.toml:3: this entry needs"),
        (&"a.".repeat(300_000), "atomfix.toml:1: more than the limit of 200000 dots"),
        ("[api]\npop = 'not-atomar'", "atomfix.toml:2: unknown variant `not-atomar`"),
        ("[api]\npop = { value = [1] }", "atomfix.toml:2: unknown field `value`"),
        ("\n[[mutex]]\nlock = 'enter'", "atomfix.toml:2: missing field `unlock`"),
        ("[[mutex]]\nlock = 'enter()'\nunlock = 'leave'", "atomfix.toml:1: \"enter()\" is not a function name"),
        ("max-overhead = nan", "atomfix.toml:1: max-overhead must be"),
        ("\nblocking = 'f'", "atomfix.toml:2: invalid type"),
        ("\n[[ignore]\n", "atomfix.toml:2: "),
    ] {
        let what = Settings::parse(text, Path::new(NAME)).expect_err(text).what;
        assert!(what.starts_with(expected), "{what}");
    }
    let pasted = Settings::parse("max-overhead =\u{a0}3", Path::new(NAME)).expect_err("a no-break space").what;
    assert!(pasted.contains("\n  | max-overhead =<U+00A0>3\n"), "{pasted}");
}
