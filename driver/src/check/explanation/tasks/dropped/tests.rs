//! Tests of `dropped`.

use super::*;

#[test]
fn a_future_is_named_by_its_type_or_function_unless_it_is_borrowed() {
    for (poll, expected) in [
        ("<io::ReadExact<u8> as core::future::future::Future>::poll", Some("a `io::ReadExact<u8>`")),
        ("<shop::Link>::read::{closure#0}", Some("the future of `shop::Link::read`")),
        ("shop::serve::{closure#0}::{closure#1}", Some("an async block in `shop::serve`")),
        ("<&mut shop::Read as core::future::future::Future>::poll", None),
        ("<core::pin::Pin<&mut shop::read::{closure#0}> as core::future::future::Future>::poll", None),
    ] {
        assert_eq!(future(poll).as_deref(), expected, "{poll}");
    }
}
