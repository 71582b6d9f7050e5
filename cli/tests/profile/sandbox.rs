//! A folder with one program, built once for all tests, and sandboxes with copies of it.

use std::fs;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};

use model::observation::{OBSERVATIONS, Observations};
use model::profile::Profile;
use model::wire::unframe;

use crate::sandbox::{Sandbox, run};

/// What it does depends on its first argument.
pub(crate) const SOURCE: &str = r#"
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static int total, mode;
static void add(int n) { total = total + n; }
static void *work(void *unused) {
  for (int i = 0; i < 3; i++) { pthread_mutex_lock(&lock); add(i); pthread_mutex_unlock(&lock); }
  return unused;
}
static void both(void) {
  pthread_t t;
  pthread_create(&t, NULL, work, NULL);
  work(NULL);
  pthread_join(t, NULL);
}
static int *block;
static void *release(void *unused) { free(block); return unused; }
static int stale(void) {
  pthread_t t;
  block = malloc(64);
  *block = 1;
  pthread_create(&t, NULL, release, NULL);
  pthread_join(t, NULL);
  return *block == 0; /* too late */
}
int main(int argc, char **argv) {
  const char *what = argc > 1 ? argv[1] : "";
  both();
  if (!strcmp(what, "fail")) { fprintf(stderr, "no good\n"); return 3; }
  if (!strcmp(what, "abort")) abort();
  if (!strcmp(what, "hang")) for (;;) pause();
  if (!strcmp(what, "deadlock")) { pthread_mutex_lock(&lock); both(); }
  if (!strcmp(what, "copy")) { FILE *log = fopen("log", "a"); for (int c; (c = getchar()) != EOF;) fputc(c, log); }
  if (!strcmp(what, "fork")) { if (fork() == 0) { both(); _exit(0); } wait(NULL); }
  if (!strcmp(what, "stale")) stale();
  if (!strcmp(what, "stale-child")) { if (fork() == 0) { stale(); _exit(0); } wait(NULL); }
  if (!strcmp(what, "serve")) {
    FILE *ready = fopen(argv[2], "w");
    fprintf(ready, "ready\n");
    fclose(ready);
    for (;;) pause();
  }
  printf("%d\n", total);
  return 0;
}
"#;

/// The program, built.
fn program() -> PathBuf {
    crate::fixture::shared("profiled", |folder| {
        fs::write(folder.join("app.c"), SOURCE).expect("a file");
        run(folder, r#""$ATOMFIX" cc -g app.c -o app -pthread"#).good();
    })
}

impl Sandbox {
    /// With a copy of the program.
    pub(super) fn with_program() -> Self {
        let sandbox = Self::new();
        fs::copy(program().join("app"), sandbox.path("app")).expect("a copy");
        sandbox
    }

    /// Starts `atomfix`, without a time limit in between, so that signals reach it.
    pub(super) fn start(&self, arguments: &[&str], output: impl Into<Stdio>) -> Child {
        let mut command = Command::new(env!("CARGO_BIN_EXE_atomfix"));
        command.args(arguments).current_dir(self.folder()).stdin(Stdio::null()).stdout(output).stderr(Stdio::null());
        command.spawn().expect("atomfix starts")
    }

    /// The passing runs of the profile that was stored.
    pub(super) fn profile(&self) -> Profile {
        self.profile_of("app")
    }

    /// That of another program.
    pub(super) fn profile_of(&self, program: &str) -> Profile {
        let bytes = self.bytes(&format!("{program}.atomfix/profile"));
        postcard::from_bytes::<Observations>(unframe(OBSERVATIONS, &bytes).expect("framed")).expect("a profile").profile()
    }

    /// Whether a profile was stored.
    pub(super) fn has_profile(&self) -> bool {
        self.path("app.atomfix/profile").exists()
    }

    /// Whether the program is what was built, and nothing of a swap is left.
    #[track_caller]
    pub(super) fn check_original(&self) {
        let built = fs::read(program().join("app")).expect("the program");
        assert!(self.bytes("app") == built, "the program is not the original");
        assert!(!self.path("app.atomfix/swap.journal").exists() && !self.path("app.atomfix/original").exists());
        let recordings = fs::read_dir(self.path("app.atomfix/recordings")).map_or(0, Iterator::count);
        assert_eq!(recordings, 0, "recordings were left");
    }
}
