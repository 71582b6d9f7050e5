//! Tests of `alike`.

use super::*;

fn sends(client: usize, text: &str) -> What {
    What::Sends(Client(client), text.into())
}

fn receives(client: usize, text: &str) -> What {
    What::Receives(Client(client), text.into())
}

/// The connection of client 0 has been greeted with `hi`, and now asks `b`.
fn search(events: &[What]) -> Option<Alike> {
    let mut wanted = History::default();
    [sends(0, "hello"), receives(0, "hi")].iter().for_each(|what| wanted.add(what));
    let is_asked = |what: &What| matches!(what, What::Sends(_, bytes) if bytes == b"b");
    alike(events.iter(), &wanted, |client| (client != Client(0)).then(History::default), is_asked)
}

#[test]
fn a_connection_becomes_the_client_that_asks_the_same() {
    let events = [sends(0, "a"), sends(1, "hello"), receives(0, "A"), receives(1, "h"), receives(1, "i"), sends(1, "b")];
    let (found, mut events) = (search(&events).expect("client 1"), VecDeque::from(events));
    assert_eq!(found, Alike { client: Client(1), lacks: vec![1, 3, 4] });
    found.catch_up(&mut events, Client(0), |what| what);
    assert_eq!(events, [sends(0, "hello"), receives(0, "h"), receives(0, "i"), sends(0, "a"), receives(0, "A"), sends(1, "b")]);
}

#[test]
fn another_answer_or_request_makes_another_client() {
    assert_eq!(search(&[sends(1, "hello"), receives(1, "ho"), sends(1, "b")]), None);
    assert_eq!(search(&[sends(1, "hello"), receives(1, "hi"), sends(1, "c"), sends(1, "b")]), None);
    assert_eq!(search(&[sends(1, "hello"), What::IsClosed(Client(1)), receives(1, "hi"), sends(1, "b")]), None);
}
