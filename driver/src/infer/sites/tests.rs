//! Tests of `sites`.

use super::*;

#[test]
fn sites_are_found_by_line_column_and_key() {
    use model::pair::Rw;
    use model::program::{Access, Function, Node, NodeKind, Place};
    use model::site::Source;
    let node = |key, line, column| {
        let place = Place::Global { name: "x".to_owned(), offset: 0 };
        let position = Position { file: "./src/a.c".to_owned(), line, column, function: "f".to_owned() };
        let kind = NodeKind::Access(Access { rw: Rw::Read, place, atomic: false, bytes: Some(4), covers: Vec::new() });
        Node { kind, site: Some(SiteKey(key)), source: Source(vec![position]), successors: Vec::new() }
    };
    let function = Function {
        key: "f0000000000000000".parse().expect("a key"),
        name: "f".to_owned(),
        local: false,
        module: "a.c".to_owned(),
        signature: "void ()".to_owned(),
        nodes: vec![node(1, 3, 1), node(2, 3, 7), node(3, 4, 1)],
        pointers: model::pointer::Pointers::default(),
        counted: Vec::new(),
        refused: None,
    };
    let program = Program { functions: vec![function], ..Program::default() };
    let found = |text: &str| sites_at(&program, text, |_| true).ok().map(|sites| sites.into_iter().map(|site| site.0).collect::<Vec<_>>());
    assert_eq!(found("a.c:3"), Some(vec![1, 2]));
    assert_eq!(found("src/a.c:3:7"), Some(vec![2]));
    assert_eq!(found("s0000000000000009"), Some(vec![9]));
    for nowhere in ["a.c:5", "b.c:3", "a.c:3:2", "a.c", "a.c:x", "c:3"] {
        assert_eq!(found(nowhere), None, "{nowhere}");
    }
}
