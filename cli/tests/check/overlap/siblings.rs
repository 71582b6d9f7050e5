//! A repair also covers the users of its data that no test calls.

use super::{BOX, GUARD, HARDEN, PROFILE, written};

const TEST: &str = "void *make(void), clear(void *); int peek(void *); int main(void) { void *b = make(); peek(b), clear(b); }";

#[test]
fn a_lock_in_place_of_a_mutex_without_a_name_is_taken_in_a_critical_section_that_no_test_runs() {
    let library = "static pthread_mutex_t locks[4]; static int *item;
void put(int key) { pthread_mutex_lock(locks + key); free(item), item = calloc(1, 4); pthread_mutex_unlock(locks + key); }
void clear(int key) { pthread_mutex_lock(locks + key); free(item), item = 0; pthread_mutex_unlock(locks + key); }
int peek(void) { return item ? *item : 0; }";
    let sandbox = written(library, "void put(int); int peek(void); int main(void) { put(1), peek(), put(1); }");
    sandbox.shell(&format!("{PROFILE}; {HARDEN}")).has(0, &[GUARD]);
    let client = "#include <pthread.h>\nvoid put(int), clear(int); int peek(void); void *other(void *no) { clear(1); return no; }
int main(void) { pthread_t t; put(1), pthread_create(&t, 0, other, 0), peek(), pthread_join(t, 0); }";
    sandbox.write("client.c", client);
    sandbox.shell("atomfix cc -g -pthread client.c -o client -Lbuild -lpart").has(0, &[]);
    sandbox.shell("LD_LIBRARY_PATH=$PWD/build atomfix check ./client").has(1, &["peek"]);
    sandbox.shell("LD_LIBRARY_PATH=$PWD/dist atomfix check ./client").has(0, &["no failure found"]);
}

#[test]
fn a_global_that_the_faulty_call_only_reads_gets_no_lock() {
    let library = "static struct settings { int step; } settings = {1}; static int next;
void configure(int step) { settings.step = step; }
static int scaled(const struct settings *own, int n) { return n * own->step; }
int scale(int n) { return scaled(&settings, n); }
static void advance(const struct settings *own, int from) { next = from + own->step; }
void take(int *id) { *id = next; advance(&settings, *id); }";
    let said =
        written(library, "void take(int *); int main(void) { int id; take(&id), take(&id); }").shell(&format!("{PROFILE}; {HARDEN} -v"));
    let said = said.has(0, &["(take): data race", "each lock ends with its call"]);
    assert!(!said.out.contains("(scale): data race") && !said.out.contains("(configure): data race"), "{}", said.out);
}

mod whole {
    use super::*;

    #[test]
    fn a_writer_takes_the_mutex_and_a_reader_or_a_user_of_other_data_does_not() {
        let more = "void refill(struct box *b) { free(b->item); b->item = calloc(1, 4); } int is_empty(struct box *b) { return !b->item; }";
        let said = written(&format!("{BOX}\n{more}"), TEST).shell(&format!("{PROFILE}; {HARDEN} -v"));
        let said = said.has(0, &["by taking the program's mutex", "(peek): data race", "(refill): data race"]);
        assert!(!said.out.contains("(is_empty): data race") && !said.out.contains("(count): data race"), "{}", said.out);
    }

    #[test]
    fn all_users_of_a_global_without_a_mutex_share_its_lock() {
        let library = "static struct node { struct node *next; } *all;
void *make(void) { struct node *new = malloc(sizeof *new); new->next = all, all = new; return new; }
void *pop(void) { struct node *first = all; if (first) all = first->next; return first; }";
        let sandbox = written(library, "void *make(void); int main(void) { make(), make(); }");
        sandbox.shell(&format!("{PROFILE}; {HARDEN} -v")).has(0, &[GUARD, "(make): data race", "(pop): data race"]);
        sandbox.write("atomfix.toml", "[api]\npop = \"not-concurrent\"\n");
        let said = sandbox.shell(&format!("{HARDEN} -v")).has(0, &["(make): data race"]);
        assert!(!said.out.contains("(pop): data race"), "{}", said.out);
    }

    #[test]
    fn a_long_call_that_only_calls_the_faulty_function_gets_no_lock() {
        let library = "static pthread_mutex_t m; static volatile int wanted, found;
int find(int key) { wanted = key; pthread_mutex_lock(&m); int is = wanted == key; found++; pthread_mutex_unlock(&m); return is; }
int parse(void) { return find(1) + find(2); }";
        for calls in ["find(3), parse()", "parse()"] {
            let sandbox = written(library, &format!("int find(int), parse(void); int main(void) {{ {calls}; }}"));
            let said = sandbox.shell(&format!("{PROFILE}; {HARDEN} -v")).has(0, &["1 repair, always on", "(find): implicated"]);
            assert!(!said.out.contains("(parse): implicated") && !said.out.contains("not repaired"), "{}", said.out);
        }
    }

    #[test]
    fn a_call_that_frees_a_slot_of_the_racing_table_shares_the_lock() {
        let library = "static struct slot { int is_used; char *name; } slots[4];
static struct slot *slot(int handle) { return slots + handle; }
void open_one(int *handle) { for (*handle = 0; slot(*handle)->is_used;) ++*handle; slot(*handle)->is_used = 1, slot(*handle)->name = malloc(1); }
void close_one(int handle) { struct slot *own = slot(handle); free(own->name); own->is_used = 0; own->name = 0; }";
        let test = "void open_one(int *), close_one(int); int main(void) { int handle; open_one(&handle), close_one(handle); }";
        let covers_it = |settings: &str| {
            let sandbox = written(library, test);
            sandbox.write("atomfix.toml", settings);
            sandbox.shell(&format!("{PROFILE}; {HARDEN} -v")).has(0, &["(open_one): data race"]).out.contains("(close_one): data race")
        };
        assert_eq!(["", "[api]\nclose_one = \"not-concurrent\"\n"].map(covers_it), [true, false]);
    }
}
