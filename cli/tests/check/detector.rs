//! What `atomfix test` lists of a test that passes: the reports for which a project runs ThreadSanitizer.

use crate::check::sandbox::Sandbox;
use crate::check::verdicts::built;

/// The case of a program that its argument selects passes, and nothing is listed.
#[track_caller]
fn lists_nothing(sandbox: &Sandbox, name: &str) {
    sandbox.shell(&format!("atomfix test ./app -- {name}")).has(0, &["1 passed; 0 distinct bugs\n"]);
}

#[test]
fn races_are_listed_exactly_where_nothing_orders_the_threads() {
    for level in ["-O0", "-O2"] {
        let sandbox = built("handovers.cpp", &["-w", level]);
        for name in ["pipe", "copy", "event", "sockets", "poll", "end", "flock", "reopens", "writer", "joins-in-derived"] {
            lists_nothing(&sandbox, name);
        }
        for (name, text) in [
            ("other-pipe", "data race on data"),
            ("readers", "data race on data"),
            ("closes", "data race on a file descriptor"),
            ("initializes", "in first at handovers.cpp:30"),
            ("destroys", "in second at handovers.cpp:42"),
            ("joins-in-base", "in Base::~Base at handovers.cpp:22"),
        ] {
            sandbox.shell(&format!("atomfix test ./app -- {name}")).has(0, &["PASS", "data race", text]);
        }
    }
}
