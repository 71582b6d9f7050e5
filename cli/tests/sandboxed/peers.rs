//! While a server is replayed, neither its children nor its test reach a Unix socket outside the sandbox, even if services are allowed.

use std::io::Read;
use std::os::unix::net::UnixListener;

use super::{Place, Who};

fn check(who: Who) {
    let (place, outside) = (Place::new(who), tempfile::tempdir().unwrap());
    place.folder.write("tickets.c", include_str!("../servers/tickets.c"));
    place.folder.write("tickets.py", include_str!("../servers/tickets.py"));
    let path = outside.path().join("peer");
    let peer = UnixListener::bind(&path).unwrap();
    peer.set_nonblocking(true).unwrap();
    place.folder.shell(&format!("chmod -R a+rwx {}; chown --reference=. *", outside.path().display())).good();
    let test = "atomfix test ./app --seed 1 --max-schedules 10 --timeout 250 --allow-services --swap -- /usr/bin/python3 tickets.py calls ./app correct child";
    place.shell(&format!("atomfix cc -g -pthread tickets.c -o app; cp app caller; {test} {}", path.display())).has(0, &["PASS"]);
    let mut callers = String::new();
    peer.incoming().map_while(Result::ok).for_each(|mut call| _ = call.read_to_string(&mut callers).unwrap());
    assert_eq!(callers, "child test ", "only the recorded run is real");
}

#[test]
fn a_replay_reaches_no_real_socket() {
    check(Who::Own);
}

#[test]
fn a_replay_of_an_ordinary_user_reaches_no_real_socket() {
    check(Who::Ordinary);
}
