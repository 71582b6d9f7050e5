//! Source patches: each has the expected mechanism, applies, compiles, and passes `check` without any injected lock.

use benchmarks::expect::{self, Verdict};
use serde_json::Value;

use crate::sandbox::{LOST_UPDATE, Sandbox, compiled};

/// The patch for the failure that `check` finds, which must repair the program.
#[track_caller]
fn repaired(sandbox: &Sandbox, compile: &str, arguments: &str) -> String {
    let script = format!(
        "atomfix {compile} -g -O1 -pthread -o app; atomfix check ./app --until-failure -- {arguments} || :; atomfix report ./app -o app.patch
        patch --binary -p1 <app.patch; atomfix {compile} -Wall -Werror -pthread -o patched; atomfix check ./patched -- {arguments}"
    );
    sandbox.shell(&script).has(0, &["verified patches for 1 of 1 bug", "./patched: no failure found (complete search)"]);
    sandbox.read("app.patch")
}

#[test]
fn every_kernel_that_hardening_repairs_has_a_short_verified_patch() {
    for kernel in expect::kernels().expect("kernels").iter().filter(|kernel| kernel.expectation.verdict == Verdict::Suppressed) {
        let (sandbox, name) = (Sandbox::new(), format!("{}.{}", kernel.name, kernel.source.extension().expect("a suffix").display()));
        sandbox.write(&name, std::fs::read(&kernel.source).expect("a source"));
        let compile = format!("{} {name}", if name.ends_with(".c") { "cc" } else { "c++" });
        let patch = repaired(&sandbox, &compile, &kernel.expectation.arguments.check.join(" "));
        assert!(patch.lines().filter(|line| line.starts_with('+') && !line.starts_with("+++")).count() <= 15, "{patch}");
    }
}

/// Two threads call `add(1)`, and `total()` must then be 2.
const MAIN: &str = "#include <assert.h>\n#include <pthread.h>\nvoid add(int);\nint total(void);
static void *run(void *p) { add(1); return p; }
int main(void) {\n  pthread_t t;\n  pthread_create(&t, 0, run, 0);\n  add(1);\n  pthread_join(t, 0);\n  assert(total() == 2);\n}\n";

#[test]
fn each_shape_of_c_gets_its_mechanism_with_the_line_ends_of_its_file() {
    let mutex = "static pthread_mutex_t m = PTHREAD_MUTEX_INITIALIZER;\n#define TAKE(x) pthread_mutex_lock(&x)\n#define DROP(x) pthread_mutex_unlock(&x)";
    for (declared, body, expected) in [
        ("", "n += k;", "+static _Atomic int n;\r\n"),
        ("", "if (k)\n    n = n * 1 + k; // counted\n  else\n    n--;", "+  if (k) {\r\n+    pthread_mutex_lock(&n_lock);\r\n"),
        ("", "int old = n;\n  if (old > 5)\n    return;\n  n = old + k;", "+    pthread_mutex_unlock(&n_lock);\r\n     return;"),
        ("#define STORE_AND_LEAVE(v) n = v; return", "int old = n;\n  STORE_AND_LEAVE(old + k);", "+  add_locked(k);\r\n"),
        (mutex, "TAKE(m);\n  int old = n;\n  DROP(m);\n  n = old + k;", "+  n = old + k;\r\n   DROP(m);\r\n"),
    ] {
        let sandbox = Sandbox::new();
        sandbox.write("main.c", MAIN);
        let source =
            format!("#include <pthread.h>\nstatic int n;\n{declared}\nint total(void) {{ return n; }}\nvoid add(int k) {{\n  {body}\n}}\n");
        sandbox.write("add one.c", source.replace('\n', "\r\n"));
        let patch = repaired(&sandbox, "cc main.c 'add one.c'", "");
        assert!(patch.contains(expected), "{patch}");
    }
}

/// `Add` checks and acts in two critical sections.
const COUNTER: &str = "#pragma once
#include <pthread.h>
#define API __attribute__((visibility(\"default\")))
struct API Mutex {
  pthread_mutex_t raw = PTHREAD_MUTEX_INITIALIZER;
};
struct MutexLock {
  explicit MutexLock(Mutex* mu) : mu_(mu) { pthread_mutex_lock(&mu_->raw); }
  ~MutexLock() { pthread_mutex_unlock(&mu_->raw); }
  Mutex* mu_;
};
template <class T> class API Counter {
 public:
  T Get();
  void Set(T value) {
    MutexLock l(&mu_);
    value_ = value;
  }
  void Add(T by) {
    Set(Get() + by);
  }
 private:
  Mutex mu_;
  T value_ = 0;
};
template <class T> T Counter<T>::Get() {
  MutexLock l(&mu_);
  return value_;
}
";

#[test]
fn a_template_in_a_header_is_patched_with_the_projects_own_guard() {
    let sandbox = Sandbox::new();
    sandbox.write("counter.h", COUNTER);
    let uses = "Counter<int> n;\nvoid add(int k) { n.Add(k); }\nint total() { return n.Get(); }\n";
    sandbox.write("main.cpp", format!("#include \"counter.h\"\n{MAIN}{uses}"));
    let patch = repaired(&sandbox, "c++ main.cpp", "");
    assert!(patch.contains("+    MutexLock l(&mu_);\n+    SetLocked(GetLocked() + by);\n") && !patch.contains("a/main.cpp"), "{patch}");
}

#[test]
fn a_lost_wake_up_gets_the_conditions_mutex_around_the_store() {
    let sandbox = Sandbox::new();
    let source = "#include <pthread.h>\npthread_mutex_t m = PTHREAD_MUTEX_INITIALIZER;\npthread_cond_t c = PTHREAD_COND_INITIALIZER;\n_Atomic int stop;
void *work(void *p) {\n  pthread_mutex_lock(&m);\n  while (!stop)\n    pthread_cond_wait(&c, &m);\n  pthread_mutex_unlock(&m);\n  return p;\n}
int main(void) {\n  pthread_t t;\n  pthread_create(&t, 0, work, 0);\n  stop = 1;\n  pthread_cond_signal(&c);\n  pthread_join(t, 0);\n}\n";
    sandbox.write("app.c", source);
    assert!(repaired(&sandbox, "cc app.c", "").contains("+  pthread_mutex_lock(&m);\n   stop = 1;\n+  pthread_mutex_unlock(&m);\n"));
}

#[test]
fn fix_writes_the_patch_in_one_command_and_reports_carry_it() {
    let sandbox = Sandbox::new();
    sandbox.write("app.c", LOST_UPDATE);
    let script = "top=$PWD; mkdir .git out; cd out; atomfix cc -g $top/app.c -o app; atomfix fix ./app --patch ../app.patch --timeout 1200
        atomfix report ./app -o ../log.sarif; atomfix report ./app -o ../page.html; patch --dry-run -p1 -d .. <../app.patch";
    sandbox.shell(script).has(0, &["Make fill atomic", "checking file app.c"]);
    assert_eq!(sandbox.read("app.c"), LOST_UPDATE);
    let log: Value = serde_json::from_str(&sandbox.read("log.sarif")).expect("JSON");
    let change = &log["runs"][0]["results"][0]["fixes"][0]["artifactChanges"][0];
    assert_eq!(
        [&change["artifactLocation"]["uri"], &change["replacements"][0]["insertedContent"]["text"]],
        ["app.c", "static _Atomic int fill;\n"]
    );
    let page = sandbox.read("page.html");
    assert!(["writes fill", "Patch: Make fill atomic", "Repairs: 1 lock"].iter().all(|text| page.contains(text)), "{page}");
    sandbox.shell("atomfix fix out/app --patch app.c").has(2, &["would overwrite"]);
}

#[test]
fn a_bug_without_a_patch_has_its_reason_and_its_lines() {
    for (head, then, reason) in [("// @generated\n", "", "the file is generated"), ("\n", "rm app.c;", "the file is missing")] {
        let sandbox = compiled(&format!("{head}{LOST_UPDATE}"));
        let said = sandbox.shell(&format!("atomfix check ./app --until-failure >/dev/null || :; {then} atomfix report ./app -o app.diff"));
        said.has(0, &["app.diff is empty: no patch was verified", reason, "look at app.c:8"]);
    }
}
