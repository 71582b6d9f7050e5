//! Tests of `excerpt`.

use super::*;

#[test]
fn a_position_marks_its_token_or_its_line() {
    let text = "int n;\n  größe = n;\n";
    let marked = |position| split(position).and_then(|(_, line, column)| span(text, line, column)).map(|span| &text[span]);
    assert_eq!(["a.c:2:3", "a.c:2:11"].map(marked), [Some("größe"), Some("=")]);
    assert_eq!(["a.c:2", "a.c:2:6", "a.c:2:99"].map(marked), [Some("größe = n;"); 3]);
    assert_eq!(["a.c:0", "a.c:3", "?"].map(marked), [None; 3]);
}
