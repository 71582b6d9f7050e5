//! Recording leaves a server as it is, a replay reaches no peer, and a server neither passes nor fails without evidence.

use std::io::Write;
use std::net::{TcpListener, UdpSocket};
use std::os::unix::net::UnixDatagram;
use std::time::Duration;

use crate::check::sandbox::{Said, Sandbox, compiled};

const REJECTED: &str = "the test rejects the server's answers";
const TEST: &str = "test ./app --seed 1 --max-schedules 200 --timeout 250";
const CHECK: &str = "check ./app --seed 1 --max-schedules 200 --timeout 250";
const FIX: &str = "fix ./app --max-schedules 200 --timeout 250";
const PROFILE: &str = "profile ./app --seed 1 --explore 8";

/// The datagrams that `report` of `tickets.c` sends.
const WAYS: usize = 11;

fn server() -> Sandbox {
    let sandbox = compiled(include_str!("../servers/tickets.c"));
    sandbox.write("tickets.py", include_str!("../servers/tickets.py"));
    sandbox
}

fn under(sandbox: &Sandbox, command: &str, script: &str) -> Said {
    sandbox.shell(&format!("OUTER=1 atomfix {command} --swap -- /usr/bin/python3 tickets.py {script}"))
}

/// Answers each `?` with `!`, and counts the datagrams before a `.`.
fn count<A>(receive: impl Fn(&mut [u8]) -> A, answer: impl Fn(A)) -> usize {
    let next = || {
        let mut byte = [0];
        let sender = receive(&mut byte);
        if byte == *b"?" {
            answer(sender);
        }
        (byte != *b".").then_some(())
    };
    std::iter::from_fn(next).count()
}

/// The datagrams that a peer on the loopback gets while `work` runs with its port.
fn with_udp_peer(work: impl FnOnce(u16)) -> usize {
    let peer = UdpSocket::bind("127.0.0.1:0").unwrap();
    let (address, own) = (peer.local_addr().unwrap(), peer.try_clone().unwrap());
    peer.set_read_timeout(Some(Duration::from_secs(300))).unwrap();
    let counter = std::thread::spawn(move || count(|byte| peer.recv_from(byte).unwrap().1, |to| _ = peer.send_to(b"!", to).unwrap()));
    work(address.port());
    own.send_to(b".", address).unwrap();
    counter.join().unwrap()
}

#[test]
fn sockets_keep_their_addresses_options_and_users() {
    let sandbox = server();
    under(&sandbox, TEST, "describes ./app correct describes backend").has(0, &["PASS"]);
    under(&sandbox, TEST, "local ./app correct local door").has(0, &["PASS"]);
    under(&sandbox, TEST, "together ./app lost port").has(1, &[REJECTED]);
}

#[test]
fn clients_that_begin_alike_are_told_apart() {
    under(&server(), TEST, "alike ./app zero none").has(0, &["PASS"]);
}

#[test]
fn a_server_may_close_and_replace_any_descriptor() {
    let sandbox = server();
    for quirk in ["daemon_closefrom", "daemon_close_range", "daemon_close", "daemon_dup2", "raw_close"] {
        under(&sandbox, &format!("{CHECK} --until-failure"), &format!("together ./app lost {quirk}")).has(1, &[REJECTED]);
    }
}

#[test]
fn a_server_may_have_an_environment_of_its_own() {
    let (sandbox, check) = (server(), format!("{CHECK} --until-failure"));
    for command in ["./app lost alone", "env -i ./app lost alone", "./app lost clearenv"] {
        under(&sandbox, &check, &format!("together {command}")).has(1, &[REJECTED]);
    }
    // Python then uses `posix_spawn`.
    sandbox.shell(&format!("SPAWN=1 atomfix {check} --swap -- /usr/bin/python3 tickets.py together ./app lost alone")).has(1, &[REJECTED]);
}

#[test]
fn datagrams_reach_a_peer_only_while_they_are_recorded() {
    let (sandbox, reports) = (server(), "together ./app correct reports");
    let run = |script: &str, peer: &dyn std::fmt::Display| {
        under(&sandbox, &format!("{TEST} --allow-services"), &format!("{script} {peer}")).has(0, &["PASS"]);
    };
    assert_eq!(with_udp_peer(|port| run(reports, &port)), 2 * WAYS);
    assert_eq!(with_udp_peer(|port| run("one ./app correct asks", &port)), 1);

    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("peer");
    let peer = UnixDatagram::bind(&path).unwrap();
    peer.set_read_timeout(Some(Duration::from_secs(300))).unwrap();
    let counter = std::thread::spawn(move || count(|byte| peer.recv(byte).unwrap(), drop));
    run(reports, &path.display());
    UnixDatagram::unbound().unwrap().send_to(b".", &path).unwrap();
    assert_eq!(counter.join().unwrap(), 2 * WAYS);
}

#[test]
fn no_command_succeeds_if_the_script_always_fails() {
    let (sandbox, script, why) = (server(), "together ./app own none", "the command fails with exit status: 1");
    under(&sandbox, TEST, script).has(4, &["INCONCLUSIVE", why]);
    for command in [CHECK.to_owned(), format!("{FIX} -o fixed"), format!("{FIX} --patch fix.patch")] {
        under(&sandbox, &command, script).has(4, &[&format!("exit code 4: {why}")]);
    }
    under(&sandbox, PROFILE, script).has(2, &[]);
    // The recording keeps it.
    sandbox.shell(&format!("atomfix {CHECK} -- own none --atomfix-clients=$(ls app.atomfix/clients/* | head -1)")).has(4, &[why]);
}

#[test]
fn neither_a_repair_nor_another_test_makes_up_for_a_failing_script() {
    let sandbox = server();
    under(&sandbox, PROFILE, "fails ./app lost none").has(4, &["as if each came first", "exit code 4: the command fails"]);
    let test = |name: &str| format!("add_test({name} /usr/bin/python3 tickets.py {name} ./app correct none)\n");
    sandbox.write("CTestTestfile.cmake", test("together") + &test("fails"));
    sandbox.shell("atomfix test . --max-schedules 20 --timeout 30").has(4, &["PASS", "the script of fails fails in every run"]);
}

#[test]
fn a_server_that_dies_in_every_run_does_not_pass() {
    let sandbox = server();
    for (command, code) in [(TEST, 4), (CHECK, 2), (format!("{FIX} -o fixed").as_str(), 2), (PROFILE, 2)] {
        under(&sandbox, command, "together ./app crash none").has(code, &["fails with one request at a time"]);
    }
}

#[test]
fn a_script_that_fails_once_or_never_ends_is_no_pass() {
    let (sandbox, listener) = (server(), TcpListener::bind("127.0.0.1:0").unwrap());
    let port = listener.local_addr().unwrap().port();
    std::thread::spawn(move || listener.incoming().flatten().zip([b"1", b"2"]).for_each(|(mut own, run)| own.write_all(run).unwrap()));
    sandbox
        .shell(&format!("FIRST={port} atomfix {TEST} --allow-services --swap -- /usr/bin/python3 tickets.py fails_once ./app correct none"))
        .has(4, &["INCONCLUSIVE", "though not in every run"]);
    under(&sandbox, "test ./app --max-schedules 20 --timeout 5", "hangs ./app correct none")
        .has(4, &["INCONCLUSIVE", "did not end within"]);
}

#[test]
fn answers_that_the_script_has_not_judged_are_no_pass() {
    let sandbox = server();
    for (script, why) in [("random ./app correct none", "it has judged none"), ("strays ./app lost none", "gave no verdict on")] {
        for command in [TEST, CHECK, &format!("{FIX} --patch fix.patch")] {
            under(&sandbox, command, script).has(4, &[why]);
        }
    }
}

#[test]
fn equal_answers_are_blamed_only_if_an_update_is_lost_or_made_twice() {
    let sandbox = server();
    for (answer, is_blamed) in [("late", false), ("early", false), ("claim", true)] {
        let said = under(&sandbox, PROFILE, &format!("one ./app {answer} none")).has(0, &["1 server under recorded clients"]);
        assert_eq!(said.out.contains("as if each came first"), is_blamed, "{answer}: {}", said.out);
    }
}
