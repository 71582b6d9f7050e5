//! Tests of `paths`.

use super::*;

#[test]
fn a_position_in_a_dependency_begins_with_its_crate() {
    let text = "at /h/.cargo/registry/src/index-1f/mio-1.0.0/src/poll.rs:7:1, not /h/.cargo/registry/src/index-1f/mio-1.0.0/a.schedule";
    assert_eq!(relative(text), text.replacen("/h/.cargo/registry/src/index-1f/", "", 1));
}

#[test]
fn only_the_start_of_a_path_is_dropped() {
    assert_eq!(below("/src/app: at /src/a.c:1 ('/src/b c'), /usr/src/d, /src2/e", "/src/"), "app: at a.c:1 ('b c'), /usr/src/d, /src2/e");
}
