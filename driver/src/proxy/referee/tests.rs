//! Tests of `referee`.

use super::*;

#[test]
fn connections_that_come_early_with_one_request_settle_on_a_name_each() {
    let asks = |client, text: &str| What::Sends(Client(client), text.into());
    let events = [asks(0, "a"), asks(1, "a"), What::Connects(Client(2)), asks(2, "b"), What::Connects(Client(3)), asks(3, "b")];
    let side = |client| Side { unread: b"b".to_vec(), client: Some(Client(client)), ..Side::default() };
    let (started, absent, ports, bound, paths, exchanges, signals, verdict, needed, is_reordered, patience) = Default::default();
    let mut referee = Referee {
        recording: &Recording::default(),
        events: events.into_iter().map(|what| Event { gap: 0, what }).collect(),
        sides: vec![side(0), side(1)],
        last: Instant::now(),
        is_over: &|| false,
        started,
        absent,
        ports,
        bound,
        paths,
        exchanges,
        signals,
        verdict,
        needed,
        is_reordered,
        patience,
    };
    for at in [0, 1, 0, 1] {
        referee.identify(at);
    }
    assert_eq!([referee.sides[0].client, referee.sides[1].client], [Some(Client(2)), Some(Client(3))]);
}
