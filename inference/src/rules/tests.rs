//! Tests of `rules`.

use super::*;

#[test]
fn patterns_match_whole_parts_of_names() {
    assert!(matches_end("log/*.c", "/src/log/file.c", "/") && !matches_end("log/*.c", "/src/catalog/file.c", "/"));
    for (pattern, expected) in [("Cache.hits", true), ("db::Cache", true), ("*.hit?", true), ("hits", false), ("ache", false)] {
        assert_eq!(matches_variable(pattern, "db::Cache.hits"), expected, "{pattern}");
    }
    assert!(matches_owner("item", "item::+8") && !matches_owner("item", "item"));
}
