//! Tests of `tables`.

use std::cell::Cell;

use super::*;

#[derive(Debug, serde::Deserialize)]
#[serde(deny_unknown_fields)]
struct Table {
    key: String,
    #[serde(default)]
    table: Vec<Self>,
}

#[test]
fn a_large_text_is_read_whole_and_a_mistake_in_it_has_its_line() {
    let inner = format!("[[table.table]]\nkey = '{}'\n", "x".repeat(WINDOW / 8));
    let text = format!("key = 'top'\n{}", format!("[[table]]\nkey = 'outer'\n{}", inner.repeat(10)).repeat(2));
    let read: Table = parse_large(&text, |_| Ok(())).expect("it is sound");
    assert_eq!((&*read.key, read.table.iter().map(|outer| outer.table.len()).collect()), ("top", vec![10, 10]));
    let most = Cell::new(0);
    let count = |part: &Table| {
        most.set(part.table.iter().map(|outer| outer.table.len()).sum::<usize>().max(most.get()));
        Ok(())
    };
    let mistake = parse_large(&format!("{text}junk = 1\n"), count).expect_err("an unknown key");
    assert_eq!((mistake.line, most.get()), (Some(46), 7), "{mistake:?}");
}
