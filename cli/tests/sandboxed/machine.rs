//! Processes, IPC objects and ports are an execution's own, and the machine's services and devices are out of its reach.

use std::net::{TcpListener, UdpSocket};
use std::os::unix::net::UnixListener;

use super::{Place, Who};
use crate::check::sandbox::report;

#[test]
fn ipc_objects_and_daemons_end_with_their_execution() {
    for who in [Who::Own, Who::Ordinary, Who::Refused] {
        let place = Place::with(who, "uses.c");
        for driver in ["fork", "exec"] {
            let check = format!("atomfix check ./app --driver {driver} --max-schedules 8 --strategy random");
            place.shell(&format!("{check} -- daemon; flock -n uses.c true")).has(0, &["no failure found"]);
            let code = if who == Who::Refused { 2 } else { 0 };
            place
                .shell(&format!(
                    "{check} -- objects $$ && code=0 || code=$?; test $code = {code}
                test ! -e /dev/shm/sem.uses-$$; ! grep \"^ *$$ \" /proc/sysvipc/*"
                ))
                .has(0, &[]);
        }
    }
}

#[test]
fn every_execution_has_the_same_process_id() {
    let place = Place::with(Who::Own, "uses.c");
    for driver in ["restore", "fork", "exec"] {
        let printed = ["one.json", "two.json"].map(|file| {
            place.shell(&format!("atomfix check ./app --driver {driver} --max-schedules 8 --outcomes --json {file} -- id")).has(0, &[]);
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
            .shell(&format!("atomfix check ./app -j 2 --strategy random --max-schedules 100 -- port {port}"))
            .has(0, &["no failure found"]);
    }
}

#[test]
fn without_namespaces_tests_take_turns_at_a_port() {
    let place = Place::with(Who::Refused, "uses.c");
    let port = TcpListener::bind("127.0.0.1:0").and_then(|free| free.local_addr()).expect("a port").port();
    place.folder.write("CTestTestfile.cmake", (0..4).map(|n| format!("add_test(t{n} app port {port})\n")).collect::<String>());
    place.shell("atomfix test . -j 4 --max-schedules 30 --timeout 250").has(0, &["4 passed"]);
    place.shell(&format!("atomfix check ./app -j 2 -- port {port}")).has(2, &[&format!("it needs port {port}"), "-j 1"]);
}

#[test]
fn a_test_reaches_a_service_of_the_machine_only_if_that_is_allowed() {
    for who in [Who::Own, Who::Refused] {
        let place = Place::with(who, "uses.c");
        let tcp = TcpListener::bind("127.0.0.1:0").expect("a port");
        let local = UnixListener::bind(place.folder.path("service")).expect("a socket");
        let port = tcp.local_addr().expect("an address").port();
        let services = [(port, format!("the service at 127.0.0.1:{port}")), (0, "the service at service".to_owned())];
        let run = |command: &str, port| place.shell(&format!("atomfix {command} --max-schedules 30 --timeout 250 -- service {port}"));
        for (port, name) in &services {
            for (command, code) in [("check ./app", 2), ("test ./app", 4), ("test ./app -j 2", 4)] {
                run(command, *port).has(code, &[&format!("it needs {name}"), "--allow-services"]);
            }
        }
        tcp.set_nonblocking(true).and_then(|()| local.set_nonblocking(true)).expect("sockets");
        assert!(tcp.accept().is_err() && local.accept().is_err(), "{who:?}: a service was reached");
        place
            .shell(&format!("atomfix profile ./app --runs 3 --seed 1 -- service {port} 2>&1"))
            .has(0, &["3 runs passed", "--allow-services"]);
        assert_eq!(tcp.incoming().map_while(Result::ok).count(), 4, "{who:?}: those runs, and the one that is timed");

        tcp.set_nonblocking(false).and_then(|()| local.set_nonblocking(false)).expect("sockets");
        std::thread::spawn(move || tcp.incoming().for_each(drop));
        std::thread::spawn(move || local.incoming().for_each(drop));
        for command in ["check ./app", "check ./app -j 2", "test ./app", "test ./app -j 2"] {
            services.iter().for_each(|(port, _)| drop(run(&format!("--allow-services {command}"), *port).has(0, &[])));
        }
    }
}

#[test]
fn a_test_has_its_own_services_and_passes_without_one_that_it_does_not_need() {
    for who in [Who::Own, Who::Ordinary, Who::Refused, Who::OrdinaryRefused] {
        let (place, monitor) = (Place::with(who, "uses.c"), UdpSocket::bind("127.0.0.1:0").expect("a port"));
        let said = place.shell("atomfix test ./app --max-schedules 30 --timeout 250 -- serves").has(0, &["PASS"]);
        assert!(!(said.out + &said.err).contains("service"), "{who:?}");
        let address = monitor.local_addr().expect("an address");
        let test = format!("atomfix test ./app --max-schedules 30 --timeout 250 -- notifies {}", address.port());
        place.shell(&test).has(0, &["PASS", &format!("it ran without the service at {address}")]);
        assert!(monitor.set_nonblocking(true).is_ok() && monitor.recv(&mut [0; 8]).is_err(), "{who:?}");
    }
}

#[test]
fn a_device_is_out_of_reach_like_a_service() {
    // The other end of a terminal stands for a serial port.
    let script = "script -qec 'atomfix check ./app --max-schedules 3 -- device $(tty); echo $?
                  atomfix check ./app --max-schedules 3 --allow-services -- device $(tty); echo $?' /dev/null | grep -x '[0-9].'";
    let said = Place::with(Who::Own, "uses.c").shell(script).has(0, &[]);
    assert_eq!(said.out.split_whitespace().collect::<Vec<_>>(), ["1", "0"]);
}
