//! The known failures that b2e0a6b0 recorded, and the settings that it read, keep their meaning. Never regenerate these files.

use crate::check::sandbox::{Sandbox, compiled};

const SETTINGS: &str = include_str!("golden/b2e0a6b0/atomfix.toml");

#[test]
fn each_known_failure_still_matches() {
    let (sandbox, known) = (compiled(include_str!("golden/constrained.c")), include_str!("golden/b2e0a6b0/known.toml"));
    let test = |text: &str| {
        sandbox.write("known.toml", text);
        sandbox.test("./app --races --known-failures known.toml")
    };
    test(known).has(0, &["1 known to fail"]);
    for kind in ["assert", "deadlock-lock", "data-race"] {
        let others: Vec<_> = known.split("\n\n").filter(|entry| !entry.contains(&format!("kind = \"{kind}\""))).collect();
        test(&others.join("\n\n")).has(1, &["FAIL", kind]);
    }
}

#[test]
fn a_mutex_of_the_settings_is_known_by_each_function_that_takes_it() {
    let sandbox = Sandbox::new();
    sandbox.write("latch.c", include_str!("golden/latch.c"));
    sandbox.shell("clang-22 -DLIBRARY -shared -fPIC latch.c -o liblatch.so; atomfix cc -g latch.c \"$PWD/liblatch.so\" -o app").has(0, &[]);
    let check = |way: &str| sandbox.shell(&format!("atomfix check ./app --until-failure -- {way}"));
    assert!(!check("lock").has(1, &["deadlock"]).out.contains("took first"));
    sandbox.write("atomfix.toml", SETTINGS);
    for way in ["lock", "read", "try"] {
        check(way).has(1, &["deadlock-lock", "took first"]);
    }
}

#[test]
fn each_rule_of_api_has_its_effect() {
    let sandbox = Sandbox::new();
    sandbox.write("meter.h", include_str!("golden/meter.h"));
    let api = |settings: &str| {
        sandbox.write("atomfix.toml", settings);
        sandbox.shell("rm -rf meter.h.atomfix; atomfix api meter.h --max-scenarios 100 --timeout 250")
    };
    let said = api(SETTINGS).has(0, &["PASS", "left out meter_clear", "left out meter_crash"]);
    assert!(!said.out.contains("left out meter_purge"), "{said:?}");
    for (rule, code, text) in [
        ("thread = \"writer\",", 1, "FAIL"),
        ("meter_tick = \"one-thread\"", 1, "meter_tick"),
        ("meter_skew = { is = \"not-atomic\" }", 1, "meter_skew"),
        ("meter_purge = \"allow\"", 0, "left out meter_purge"),
    ] {
        api(&SETTINGS.replace(rule, "")).has(code, &[text]);
    }
}
