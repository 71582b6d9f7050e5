//! A call of the test beside a turn of the library's own thread.

use super::{HARDEN, OVERLAP, PROFILE, is_locked, library, written};

const BESIDE: &str = "beside the library's thread";

#[test]
fn a_check_and_its_use_keep_the_mutex_against_a_thread_that_reads_a_socket() {
    is_locked("link", ["repair"; 2], "link_send", "by keeping the program's mutex");
}

#[test]
fn a_list_that_a_worker_walks_gets_a_precaution_and_its_witness_replays() {
    let sandbox = library("bus", "");
    sandbox.shell(&format!("{PROFILE}; {HARDEN}")).has(0, &["  precaution: ", &format!("{BESIDE} work (lib.c:")]);
    sandbox
        .shell("cc -O2 -pthread load.c -o load -Lbuild -lpart; ATOMFIX_OPTIONS=max_overhead=none LD_LIBRARY_PATH=dist ./load")
        .has(0, &[]);
    sandbox
        .shell("atomfix replay $(grep -l turns, build/test.atomfix/overlap/*/*.schedule | head -1)")
        .has(1, &["reproduced", "data-race", "at lib.c:24:"]);
}

#[test]
fn no_call_is_repeated_beside_a_turn_that_an_unfinished_call_has_asked_for() {
    let library = "#include <semaphore.h>\nstatic sem_t begun, ended; static pthread_t worker; static int *factor, product;
static void *work(void *no) { while (sem_wait(&begun), factor) product = *factor * 2, sem_post(&ended); return no; }
void start(void) { sem_init(&begun, 0, 0), sem_init(&ended, 0, 0), pthread_create(&worker, 0, work, 0); }
void set(int n) { free(factor), factor = malloc(4), *factor = n; }
void begin(void) { sem_post(&begun); } int finish(void) { return sem_wait(&ended), product; }
int compute(void) { return begin(), finish(); }
void stop(void) { factor = 0, sem_post(&begun), pthread_join(worker, 0); }";
    for (calls, is_found) in [("compute()", false), ("begin(), finish()", true)] {
        let test = format!(
            "void start(), set(int), begin(), stop(); int finish(), compute(); int main(void) {{ start(), set(1), {calls}, stop(); }}"
        );
        let said = written(library, &test).shell(&format!("{OVERLAP} || true")).has(0, &["beside set ("]);
        assert_eq!(said.out.contains(BESIDE), is_found, "{}", said.out);
    }
}

#[test]
fn a_call_and_a_turn_that_nest_two_mutexes_in_opposite_orders_deadlock() {
    let library = "#define lock pthread_mutex_lock\n#define unlock pthread_mutex_unlock
static pthread_mutex_t queue, stats; static pthread_cond_t changed; static pthread_t worker; static int jobs, done, is_over;
static void *work(void *no) { lock(&queue);
  while (!is_over) if (jobs) jobs--, lock(&stats), done++, unlock(&stats); else pthread_cond_wait(&changed, &queue);
  return unlock(&queue), no; }
void start(void) { pthread_create(&worker, 0, work, 0); }
void post(void) { lock(&queue), jobs++, pthread_cond_signal(&changed), unlock(&queue); }
int total(void) { lock(&stats), lock(&queue); int all = jobs + done; return unlock(&queue), unlock(&stats), all; }
void stop(void) { lock(&queue), is_over = 1, pthread_cond_signal(&changed), unlock(&queue), pthread_join(worker, 0); }";
    let test = "void start(), post(), stop(); int total(); int main(void) { start(), total(), post(), stop(); }";
    written(library, test).shell(OVERLAP).has(1, &[&format!("{BESIDE} work ("), "deadlock-lock"]);
}

mod whole {
    use super::*;

    /// The schedules of a test that polls have no end.
    fn briefly() -> String {
        PROFILE.replace("--seed", "--explore 15 --seed")
    }

    #[test]
    fn a_thread_of_cpp_may_wait_in_any_way() {
        for wait in ['c', 'r', 'p', 's', 'm'] {
            let said = library("mailer", &format!("-DWAIT={}", u32::from(wait))).shell(&format!("{}; {HARDEN}", briefly()));
            said.has(0, &["  repair: ", &format!("Mailer::route (test.cpp:5) {BESIDE} Mailer::State::run"), "1 repair, always on"]);
        }
    }

    #[test]
    fn a_fixed_library_has_no_witness_beside_its_thread() {
        for name in ["bus", "link", "mailer"] {
            let said = library(name, "-DFIXED").shell(&briefly()).has(0, &["overlapped calls: "]);
            assert!(!said.out.contains(BESIDE), "{}", said.out);
        }
    }
}
