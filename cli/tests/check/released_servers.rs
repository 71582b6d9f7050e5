//! The clients that a3378e9c recorded for the server in `golden/served`, and a schedule under them. Never regenerate these files.
//!
//! The server needs all of the recording: its file, its variable and its backend's answers. Only the recorded command knows a wrong answer.

use crate::check::released_repairs::golden;
use crate::check::sandbox::{BOUNDED, Sandbox, compiled, report};

const SOURCE: &str = include_str!("golden/served/app.c");
const ARGUMENTS: &str = "config --atomfix-clients=old.clients";

fn recorded(source: &str) -> Sandbox {
    let sandbox = compiled(source);
    sandbox.write("clients.py", include_str!("golden/served/clients.py"));
    // It names the folder in which it was made.
    let folder = sandbox.path("").canonicalize().expect("a folder");
    sandbox.write("old.clients", golden("a3378e9c/served.clients").replace("/tmp/golden/s", &folder.to_string_lossy()));
    sandbox
}

#[test]
fn recorded_clients_are_played_and_their_command_judges_the_answers() {
    let check = format!("atomfix check ./app --until-failure {BOUNDED} --json out.json -- {ARGUMENTS}");
    let sandbox = recorded(SOURCE);
    sandbox.shell(&check).has(1, &["AssertionError"]);
    assert_eq!(report(&sandbox, "out.json").failures.len(), 1);
    let gap = "        pthread_mutex_unlock(&mutex);\n        pthread_mutex_lock(&mutex);\n";
    recorded(&SOURCE.replace(gap, "")).shell(&check).has(0, &[]);
}

#[test]
fn a_schedule_under_recorded_clients_replays() {
    let (sandbox, mut schedule) = (recorded(SOURCE), model::schedule::parse(&golden("a3378e9c/served.schedule")).expect("a schedule"));
    schedule.arguments = ARGUMENTS.split(' ').map(String::from).collect();
    sandbox.write("old.schedule", schedule.to_string());
    sandbox.shell("atomfix replay old.schedule").has(1, &["the same failure"]);
}
