//! Processes, IPC objects and ports are an execution's own, and the host's services stay within reach.

use std::net::TcpListener;
use std::os::unix::net::UnixListener;

use super::{Place, Who};
use crate::check::sandbox::report;

#[test]
fn ipc_objects_and_daemons_end_with_their_execution() {
    for who in [Who::Own, Who::Ordinary] {
        let place = Place::with(who, "uses.c");
        for driver in ["fork", "exec"] {
            let check = format!("atomfix check ./app --driver {driver} --max-schedules 8 --strategy random");
            place.shell(&format!("{check} -- daemon; flock -n uses.c true")).has(0, &["no failure found"]);
            place.shell(&format!("{check} -- objects $$; test ! -e /dev/shm/sem.uses-$$; ! grep \"^ *$$ \" /proc/sysvipc/*")).has(0, &[]);
        }
    }
}

#[test]
fn every_execution_has_the_same_process_id() {
    let place = Place::with(Who::Own, "uses.c");
    for driver in ["restore", "fork", "exec"] {
        let printed = ["one.json", "two.json"].map(|file| {
            place.shell(&format!("atomfix check ./app --driver {driver} --outcomes --json {file} -- id")).has(0, &[]);
            report(&place.folder, file).outcomes
        });
        assert!(printed[0].len() == 1 && printed[0] == printed[1], "{driver}: {printed:?}");
    }
}

#[test]
fn parallel_tests_share_no_port_and_no_file() {
    // The host's port is taken, so only a network of its own lets a test pass.
    let taken = TcpListener::bind("127.0.0.1:0").expect("a port");
    let port = taken.local_addr().expect("an address").port();
    for who in [Who::Own, Who::Ordinary] {
        let place = Place::with(who, "uses.c");
        place.folder.write("CTestTestfile.cmake", (0..4).map(|n| format!("add_test(t{n} app port {port})\n")).collect::<String>());
        place.shell("atomfix test . -j 4 --max-schedules 30 --timeout 250").has(0, &["4 passed"]);
        place
            .shell(&format!("atomfix check ./app -j 2 --strategy random --max-schedules 300 -- port {port}"))
            .has(0, &["no failure found"]);
    }
}

#[test]
fn a_test_reaches_the_services_of_the_host() {
    let place = Place::with(Who::Own, "uses.c");
    let (tcp, local) =
        (TcpListener::bind("127.0.0.1:0").expect("a port"), UnixListener::bind(place.folder.path("service")).expect("a socket"));
    let port = tcp.local_addr().expect("an address").port();
    std::thread::spawn(move || tcp.incoming().for_each(drop));
    std::thread::spawn(move || local.incoming().for_each(drop));
    for command in ["check ./app", "check ./app -j 2", "test ./app", "test ./app -j 2"] {
        place.shell(&format!("atomfix {command} --max-schedules 30 --timeout 250 -- service {port}")).has(0, &[]);
    }
}
