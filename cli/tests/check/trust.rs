//! `check --trust`: fewer schedules, the same failures outside the trusted code, and no claim of completeness.

use model::report::Coverage;

use crate::check::sandbox::{Sandbox, check};

const LOG: &str = "#include <mutex>
namespace util {
template <class T> struct Log {
  std::mutex mutex;
  T lines = 0;
  void add() { std::lock_guard<std::mutex> guard(mutex); lines++; }
  void write() { add(); add(); }
};
}
";

/// With one argument the increment is split into two critical sections; with two it has no lock.
const APP: &str = "#include <cassert>
#include \"lib/log.h\"
util::Log<int> journal;
std::mutex mutex;
int count, mode;
void *work(void *) {
  journal.write();
  if (mode < 2) mutex.lock();
  int seen = count;
  if (mode == 1) { mutex.unlock(); mutex.lock(); }
  count = seen + 1;
  if (mode < 2) mutex.unlock();
  return nullptr;
}
int main(int argc, char **) {
  mode = argc - 1;
  pthread_t other;
  pthread_create(&other, nullptr, work, nullptr);
  work(nullptr);
  pthread_join(other, nullptr);
  assert(count == 2);
}
";

#[test]
fn trust_saves_schedules_and_hides_no_failure_of_other_code() {
    let sandbox = Sandbox::new();
    sandbox.shell("mkdir lib").has(0, &[]);
    sandbox.write("lib/log.h", LOG);
    sandbox.compile("app.cpp", APP, &[]);
    for strategy in ["portfolio", "exitblock", "exitblock-rw", "dfs --preemptions 2", "bfs", "unpruned"] {
        let [plain, trusting] = ["", "--trust util"].map(|trust| check(&sandbox, &format!("--strategy {strategy} {trust}")));
        assert!(trusting.schedules < plain.schedules && trusting.failures.is_empty() && !trusting.complete, "{plain:?}\n{trusting:?}");
        assert_eq!(check(&sandbox, &format!("--strategy {strategy} --trust util -- split")).failures.len(), 1, "{strategy}");
    }
    let expected = (check(&sandbox, "--trust util").schedules, Coverage::Blocks);
    for name in ["util::Log", "Log::write", "log.h", "./lib/"] {
        let result = check(&sandbox, &format!("--trust {name}"));
        assert_eq!((result.schedules, result.coverage), expected, "{name}");
    }
    sandbox.shell("atomfix check ./app --trust util -- no lock").has(1, &["the portfolio went on without --trust"]);
    sandbox.shell("atomfix check ./app --trust util --strategy pct --until-failure -- no lock").has(1, &["thread-safe: util"]);
    sandbox.atomfix(&["replay", &sandbox.schedules()[0]]).has(1, &["the same failure as recorded"]);
    sandbox.shell("atomfix check ./app --trust Lo").has(2, &["`Lo` matches no function"]);
    sandbox.shell("atomfix check ./app --trust util --strategy dpor").has(2, &["dpor must be able to switch"]);
}

/// Bruening's BufferIf: a woken consumer does not test its condition again.
const BUFFER_IF: &str = "#include <assert.h>
#include <pthread.h>
pthread_mutex_t m = PTHREAD_MUTEX_INITIALIZER;
pthread_cond_t filled = PTHREAD_COND_INITIALIZER;
int items;
void *take(void *p) {
  pthread_mutex_lock(&m);
  if (!items) pthread_cond_wait(&filled, &m);
  assert(items-- > 0);
  pthread_mutex_unlock(&m);
  return p;
}
void *put(void *p) {
  pthread_mutex_lock(&m);
  items++;
  pthread_cond_broadcast(&filled);
  pthread_mutex_unlock(&m);
  return p;
}
int main(void) {
  pthread_t t[3];
  for (int i = 0; i < 3; i++) pthread_create(&t[i], 0, i ? take : put, 0);
  put(0);
  for (int i = 0; i < 3; i++) pthread_join(t[i], 0);
}
";

#[test]
fn a_wait_in_trusted_code_remains_an_exit() {
    let sandbox = Sandbox::new();
    sandbox.compile("app.c", BUFFER_IF, &[]);
    sandbox.shell("atomfix check ./app --strategy exitblock-rw --trust take --trust put").has(1, &["1 failure found", "items-- > 0"]);
}
