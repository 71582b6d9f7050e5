//! Writes that only the first of two calls makes: initializations and caches.

use super::{GUARD, HARDEN, OVERLAP, PROFILE, written};

const LOOK_UP: &str = "int look_up(int *); int main(void) { int n; look_up(&n); return look_up(&n) != 7; }";

#[test]
fn an_object_that_is_made_on_first_use_gets_a_precaution() {
    let library = "static int *table; static int *get(void) { if (!table) { int *new = malloc(4); *new = 7, table = new; } return table; }
int look_up(int *out) { return *out = *get(); }";
    let sandbox = written(library, LOOK_UP);
    sandbox.shell(OVERLAP).has(1, &["look_up (", "data-race"]);
    let said = sandbox.shell(&format!("{PROFILE}; {HARDEN}")).has(0, &["  precaution: data-race", "1 precaution", "table"]);
    assert!(!said.out.contains("always on"), "{}", said.out);
}

mod whole {
    use super::*;

    #[test]
    fn an_initialization_that_cannot_be_done_twice_or_may_be_gets_no_lock() {
        let twice = "static int ready, seven; int look_up(int *out) { if (!ready) seven = 7, ready = 1; return *out = seven; }";
        let once = "static pthread_once_t once; static int *table; static void make(void) { table = malloc(4), *table = 7; }
int look_up(int *out) { pthread_once(&once, make); return *out = *table; }";
        let checked = "static pthread_mutex_t m; static int *table;
int look_up(int *out) { if (!table) { pthread_mutex_lock(&m); if (!table) { int *new = malloc(4); *new = 7, table = new; } pthread_mutex_unlock(&m); }
  return *out = *table; }";
        for library in [twice, once, checked] {
            let said = written(library, LOOK_UP).shell(PROFILE).has(0, &["overlapped calls: "]);
            assert!(!said.out.contains(" beside "), "{library}\n{}", said.out);
        }
    }

    #[test]
    fn a_set_up_function_that_tests_whether_it_has_run_gets_a_precaution_and_fails_no_test() {
        let library = "static pthread_mutex_t m; static int ready, *count;
void init(void) { if (ready) return; count = calloc(1, 4), pthread_mutex_init(&m, 0), ready = 1; }
int next(void) { pthread_mutex_lock(&m); int n = ++*count; pthread_mutex_unlock(&m); return n; }";
        let sandbox = written(library, "void init(void); int next(void); int main(void) { init(); return next() != 1; }");
        sandbox.shell(&format!("{OVERLAP} || test $? = 4")).has(0, &["INCONCLUSIVE", "\"init\" = \"concurrent\"", "0 distinct bugs"]);
        let said = sandbox.shell(&format!("{PROFILE}; {HARDEN}")).has(0, &["  precaution: data-race", "beside init (", "(init)"]);
        assert!(!said.out.contains("always on"), "{}", said.out);
    }

    #[test]
    fn a_cache_that_grows_with_each_new_key_gets_a_precaution() {
        let library = "static struct node { int key; struct node *next; } *known;
int intern(int key, int *out) { struct node *at = known; while (at && at->key != key) at = at->next;
  if (!at) at = malloc(sizeof *at), *at = (struct node){key, known}, known = at;
  return *out = at->key; }";
        let test = "int intern(int, int *); int main(void) { int n; for (int key = 0; key < 2; key++) intern(key, &n); }";
        written(library, test).shell(&format!("{PROFILE}; {HARDEN}")).has(0, &["  precaution: ", GUARD]);
    }

    #[test]
    fn a_check_meets_the_write_that_only_the_first_call_gets_to() {
        let library = "static pthread_mutex_t m; static int taken;
int claim(void) { pthread_mutex_lock(&m); int was = taken; pthread_mutex_unlock(&m); if (was) return 0;
  pthread_mutex_lock(&m); taken = 1; pthread_mutex_unlock(&m); return 1; }";
        let sandbox = written(library, "int claim(void); int main(void) { return !claim(); }");
        sandbox.shell(OVERLAP).has(1, &["claim (", "neither serial order gives"]);
        sandbox.shell(&format!("{PROFILE}; {HARDEN}")).has(0, &["1 repair, always on", "by keeping the program's mutex"]);
    }

    #[test]
    fn a_block_that_only_a_static_variable_points_to_is_static_data() {
        let early = "static int *count; __attribute__((constructor)) static void start(void) { count = calloc(1, 4); }
int look_up(int *out) { *out = ++*count; return 7; }";
        let lazy = "static pthread_once_t once; static int *count; static void start(void) { count = calloc(1, 4); }
int look_up(int *out) { pthread_once(&once, start); *out = ++*count; return 7; }";
        for library in [early, lazy] {
            let test = "int look_up(int *); void *volatile kept; int main(void) { int n; kept = malloc(99), look_up(&n), look_up(&n); }";
            written(library, test).shell(OVERLAP).has(1, &["beside look_up (", "only the library's static data"]);
        }
    }
}
