//! `check --changed-since` and `--strategy bfs`.

use benchmarks::changes::without;
use model::report::CheckResult;

use crate::check::sandbox::{LOST_UPDATE, Sandbox, check};

const COMMIT: &str = "git init -q; git add .; git -c user.name=test -c user.email= commit -q --no-gpg-sign -m old";

/// A repository in which the lines marked `// old` were replaced by those marked `// new`.
fn changed(file: &str, source: &str) -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.write(file, without(source, "// new"));
    sandbox.shell(COMMIT).has(0, &[]);
    sandbox.compile(file, &without(source, "// old"), &[]);
    sandbox
}

/// An equivalent of Luo's example from Apache MINA: a changed line of `filterWrite` impacts the field `head` of the queue that it polls.
const MINA: &str = "#include <cassert>
#include <pthread.h>
struct Queue {
  int tail = 1, head = 0;
  bool isEmpty() { return head == tail; }
  int poll() { return head++; }
} queue;
struct ProtocolCodecFilter {
  int opened = 0;
  void sessionOpened() { opened = 1; }
  void filterWrite() {
    if (!queue.isEmpty()) {
      queue.poll(); // new
    }
  }
} filter;
int sessions;
void *session(void *) {
  filter.filterWrite();
  sessions++;
  filter.sessionOpened();
  return nullptr;
}
int main() {
  pthread_t other;
  pthread_create(&other, nullptr, session, nullptr);
  session(nullptr);
  pthread_join(other, nullptr);
  assert(queue.head <= 1);
}
";

#[test]
fn each_heuristic_matches_its_part_of_the_papers_example_and_loses_no_schedule() {
    let sandbox = changed("app.cpp", MINA);
    let totals = |result: &CheckResult| (result.schedules, result.failures[0].count, result.complete);
    let expected = totals(&check(&sandbox, "--strategy unpruned"));
    // The call of poll; that of isEmpty too; these, the write of opened and the queue's four accesses; the queue's three accesses of head.
    for (mode, sites) in [("l", 1), ("lo", 1), ("m", 2), ("mo", 2), ("c", 7), ("co", 7), ("f", 3)] {
        for name in [format!("{mode}s"), format!("{mode}a")] {
            let result = check(&sandbox, &format!("--strategy unpruned --changed-since HEAD --heuristic {name}"));
            let note = format!(
                "changes since HEAD impact 1 line in ProtocolCodecFilter::filterWrite; accesses and calls matched by {name}: {sites}"
            );
            assert_eq!((&result.notes[0], totals(&result)), (&note, expected));
        }
    }
    let bfs = check(&sandbox, "--strategy bfs");
    assert_eq!((&*bfs.strategy, totals(&bfs)), ("bfs", expected));
}

#[test]
fn a_bug_in_a_callee_of_the_change_comes_sooner_with_every_driver_and_replays() {
    let sandbox = changed("app.cpp", &MINA.replace("sessions++;", "for (int i = 0; i < 20; i++) sessions++;"));
    let first =
        |options: &str| check(&sandbox, &format!("--changed-since HEAD --until-failure {options}")).failures[0].first.expect("a number");
    let (basic, prioritized) = (first("--heuristic basic"), first(""));
    assert!(prioritized * 4 < basic, "{prioritized} against {basic}");
    assert_eq!([first("--driver fork"), first("--driver exec")], [prioritized; 2]);
    sandbox.atomfix(&["replay", &sandbox.schedules()[0]]).has(1, &["the same failure as recorded"]);
}

#[test]
fn a_changed_lock_impacts_its_critical_section() {
    for (marker, lines) in [("// new", 4), ("// old", 5)] {
        let source = format!(
            "#include <mutex>\nstd::mutex m;\nint a, b, c;\nint main() {{\na = 1;\n{{\nstd::lock_guard<std::mutex> g(m); {marker}\nb = 1;\nc = 1;\n}}\na = 2;\nb = 2;\n}}\n"
        );
        // From the guard to its closing brace; or, where the guard is gone, all five assignments.
        changed("app.cpp", &source)
            .atomfix(&["check", "./app", "--changed-since", "HEAD"])
            .has(0, &[&format!("impact {lines} lines in main")]);
    }
}

#[test]
fn renames_odd_names_settings_and_other_folders_do_not_hide_a_change() {
    let sandbox = Sandbox::new();
    sandbox.write("old.c", LOST_UPDATE);
    sandbox.shell(&format!(
        "mkdir src build; mv old.c src; cd src; {COMMIT}; git config color.ui always; git config diff.external false; git config diff.context 9
         git mv old.c 'ä [b].c'; sed -i 's/at + 1/1 + at/' *.c; echo 'int n; void added(void) {{ n++; }}' >untracked.c
         cd ../build; atomfix cc -g ../src/*.c -o app; atomfix check ./app --changed-since HEAD -j 2"
    )).has(1, &["impact 2 lines in added, append", "capp:los+portfolio", "covering all"]);
}

#[test]
fn what_keeps_changes_from_being_known_is_explained() {
    let sandbox = changed("app.c", LOST_UPDATE);
    let since = |revision: &str| sandbox.atomfix(&["check", "./app", &format!("--changed-since={revision}")]);
    since("HEAD").has(1, &["impact no function of the program"]);
    for revision in ["nowhere", "--output=x", "HEAD..HEAD", "^HEAD", ""] {
        assert_eq!(since(revision).has(2, &[&format!("unknown revision `{revision}`")]).out, "");
    }
    sandbox.shell("atomfix=$(command -v atomfix); PATH=$PWD $atomfix check ./app --changed-since HEAD").has(3, &["cannot run git"]);
    sandbox.shell("atomfix check ./app --changed-since HEAD --heuristic x").has(2, &["there are ls, la, los"]);
    sandbox.shell("atomfix check ./app --strategy bfs --checkpoint c").has(2, &["bfs cannot be divided or resumed"]);
    sandbox.shell("echo >>app.c; touch -d tomorrow app.c").has(0, &[]);
    since("HEAD").has(1, &["app.c: changes are ignored: the file is newer than the program"]);
    sandbox.shell("rm -rf .git; LC_ALL=C atomfix check ./app --changed-since HEAD").has(2, &["not a git repository"]);
    sandbox.shell("atomfix cc -g0 app.c -o app").has(0, &[]);
    since("HEAD").has(2, &["no debug information", "-g"]);
}
