//! Tests of the hooks for tasks.

use super::*;

#[test]
fn a_runtime_that_lacks_one_hook_is_not_whole() {
    use Notice::*;
    let all = [Spawn, Poll, End, PollRoot, EndRoot, Budget, Resource, Pop];
    let without = |lacking| Vec::from_iter(all.into_iter().chain([Await, Turn]).filter(|&notice| notice != lacking));
    assert!(is_whole(&without(Await)) && all.into_iter().all(|lacking| !is_whole(&without(lacking))));
}

#[test]
fn only_the_tested_versions_of_tokio_are_known() {
    for (path, expected) in [
        ("src/lib.rs", Origin::Workspace),
        ("/c/registry/src/index/tokio-1.44.2/src/runtime/park.rs", Origin::Tokio(PARK)),
        ("/c/registry/src/index/tokio-1.43.0/src/runtime/park.rs", Origin::Other),
        ("/c/registry/src/index/tokio-1.999.0/src/runtime/park.rs", Origin::Other),
        ("/c/registry/src/index/tokio-util-0.7.1/src/lib.rs", Origin::Other),
        ("/c/registry/src/index/futures-util-0.3.31/src/lib.rs", Origin::Futures("lib.rs")),
    ] {
        assert_eq!(Origin::of(path), expected, "{path}");
    }
}
