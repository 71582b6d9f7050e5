//! What shows that a library means two calls to overlap.

use super::{BOX, GUARD, HARDEN, OVERLAP, PROFILE, with_boxes, written};

#[test]
fn a_worker_stays_the_librarys_own_if_its_callback_calls_the_library() {
    let library = "struct loop { pthread_mutex_t m; int active, queued; void (*job)(void); }; volatile int naps; void nap(void) { naps; }
static void *work(void *p) { struct loop *l = p; pthread_mutex_lock(&l->m), l->queued = 0, pthread_mutex_unlock(&l->m), l->job(); return 0; }
void *make(void (*job)(void)) { struct loop *l = calloc(1, sizeof *l); pthread_t t; l->job = job, pthread_create(&t, 0, work, l), pthread_join(t, 0); return l; }
int submit(struct loop *l) { int n = ++l->active; pthread_mutex_lock(&l->m), l->queued++, pthread_mutex_unlock(&l->m); return n; }";
    let test =
        "void *make(void (*)(void)), nap(void); int submit(void *); static void job(void) { nap(); } int main(void) { submit(make(job)); }";
    let said = written(library, test).shell(OVERLAP);
    assert!(said.out.contains("nothing shows that they may overlap") && said.out.contains("0 distinct bugs"), "{}", said.out);
}

#[test]
fn a_test_that_calls_only_its_framework_does_not_make_that_a_library() {
    let test = "void begin(int), run(void (*)(void)); int next(void), end(void); static int is_idle;
static void one(void) { if (!is_idle) next(), next(); }
int main(int count, char **words) { is_idle = count > 1; begin(1), begin(2), run(one); return end() < 0; }";
    let sandbox = written("static int n; int next(void) { return n++; }", "int main(void) {}");
    sandbox.write("test.c", test);
    sandbox.write(
        "frame.c",
        "static int n; void begin(int k) { n += k; } void run(void (*f)(void)) { n++, f(); } int end(void) { return n; }",
    );
    sandbox.shell("atomfix cc -g -c frame.c && ar rc frame.a frame.o").has(0, &[]);
    sandbox.shell("atomfix cc -g test.c frame.a $PWD/build/libpart.so -o build/test").has(0, &[]);
    let profile = "atomfix profile --project build --seed 1 -- sh -c 'build/test idle && build/test'";
    let said = sandbox.shell(profile).has(0, &["beside next ("]);
    assert!(!said.out.contains("begin") && !said.out.contains("beside run ("), "{}", said.out);
}

mod whole {
    use super::*;

    #[test]
    fn a_mutex_counts_that_only_untested_functions_take() {
        let library = "struct box { pthread_mutex_t m; int uses; }; void *make(void) { return calloc(1, sizeof(struct box)); }
void up(struct box *b) { pthread_mutex_lock(&b->m), b->uses++, pthread_mutex_unlock(&b->m); }
int down(struct box *b) { return --b->uses; }";
        let declared = "#include <pthread.h>\nvoid *make(void), up(void *); int down(void *);";
        let sandbox = written(library, &format!("{declared} int main(void) {{ down(make()); }}"));
        sandbox.shell(&format!("{PROFILE}; {HARDEN}")).has(0, &["beside down (", GUARD, "by taking the program's mutex"]);
        let main = "void *other(void *b) { up(b); return 0; }
int main(void) { pthread_t t; void *b = make(); pthread_create(&t, 0, other, b), down(b), pthread_join(t, 0); return down(b) != -1; }";
        sandbox.write("client.c", format!("{declared}\n{main}"));
        sandbox.shell("atomfix cc -g -pthread client.c -o client -Lbuild -lpart").has(0, &[]);
        sandbox.shell("LD_LIBRARY_PATH=$PWD/build atomfix check ./client").has(1, &[]);
        sandbox.shell("LD_LIBRARY_PATH=$PWD/dist atomfix check ./client").has(0, &["no failure found"]);
    }

    #[test]
    fn a_mutex_that_the_test_has_not_turned_on_says_nothing() {
        let library = "struct box { pthread_mutex_t m; int is_shared, uses; }; void *make(void) { return calloc(1, sizeof(struct box)); }
void up(struct box *b) { if (b->is_shared) pthread_mutex_lock(&b->m); b->uses++; if (b->is_shared) pthread_mutex_unlock(&b->m); }
int down(struct box *b) { return --b->uses; }";
        let test = "void *make(void), up(void *); int down(void *); int main(void) { void *b = make(); up(b), down(b); }";
        written(library, test).shell(OVERLAP).has(4, &["nothing shows that they may overlap", "0 distinct bugs"]);
    }

    #[test]
    fn a_function_that_an_untested_one_wraps_in_a_critical_section_leaves_the_lock_to_its_caller() {
        with_boxes("count(b);").shell(OVERLAP).has(4, &["nothing shows that they may overlap", "0 distinct bugs"]);
    }

    #[test]
    fn a_block_is_not_guarded_because_an_earlier_one_at_its_address_was() {
        let library = format!(
            "{BOX}\nint **plain(void) {{ int *all = calloc(1, sizeof(struct box)), **own = malloc(8); *own = all + 12; return own; }}
int next(int **own) {{ return ++**own; }}"
        );
        let test = "void *make(void), *plain(void), drop(void *); int use(void *), next(void *);
int main(void) { void *b = make(); use(b), drop(b), next(plain()); }";
        written(&library, test).shell(OVERLAP).has(4, &["nothing shows that they may overlap", "0 distinct bugs"]);
    }

    #[test]
    fn a_mutex_for_one_part_of_an_object_says_nothing_about_the_rest() {
        let library =
            "struct context { pthread_mutex_t m; int strings, depth, modules; }; void *make(void) { return calloc(1, sizeof(struct context)); }
void intern(struct context *c) { pthread_mutex_lock(&c->m), c->strings++, pthread_mutex_unlock(&c->m); }
void enter(struct context *c) { c->depth++; } void parse(struct context *c) { enter(c), intern(c), c->modules++; }";
        let sandbox = written(library, "void *make(void), parse(void *); int main(void) { parse(make()); }");
        sandbox.shell(OVERLAP).has(4, &["nothing shows that they may overlap", "0 distinct bugs"]);
    }

    #[test]
    fn a_global_that_lacks_its_mutex_says_nothing_about_a_handle() {
        let library =
            "static pthread_mutex_t m; static int errors; int **make(void) { int **file = malloc(8); *file = calloc(1, 4); return file; }
void reset(void) { pthread_mutex_lock(&m), errors--, pthread_mutex_unlock(&m); }
static int seek(int **file) { if (**file < 0) errors++; return ++**file; } int next(int **file) { return seek(file); }
int locked(int **file) { pthread_mutex_lock(&m); int n = seek(file); pthread_mutex_unlock(&m); return n; }";
        let sandbox = written(library, "void *make(void); int next(void *); int main(void) { next(make()); }");
        sandbox.shell(OVERLAP).has(4, &["nothing shows that they may overlap", "0 distinct bugs"]);
    }

    #[test]
    fn a_static_object_that_the_library_hands_out_is_no_hidden_state() {
        let library = "static struct loop { int flags, active; } own; void *default_loop(void) { return &own; }
void start(struct loop *loop, int *request) { *request = ++loop->active; }";
        let test = "void *default_loop(void), start(void *, int *); int main(void) { int a, b; start(default_loop(), &a), start(default_loop(), &b); }";
        written(library, test).shell(OVERLAP).has(4, &["nothing shows that they may overlap", "0 distinct bugs"]);
    }

    #[test]
    fn static_data_whose_locking_the_test_leaves_off_has_no_contract() {
        let library = "static pthread_mutex_t m; static int has_threads, next, made;
void use_threads(void) { has_threads = 1; }
static int advance(void) { return next++; }
void take(int *id) { if (has_threads) pthread_mutex_lock(&m); *id = advance(); if (has_threads) pthread_mutex_unlock(&m); }
void count(int *id) { *id = made++; }";
        let test = "void take(int *), count(int *); int main(void) { int id; take(&id), count(&id); }";
        let said =
            written(library, test).shell(PROFILE).has(0, &["beside take (", "\"take\" = \"concurrent\"", "\"count\" = \"one-thread\""]);
        assert!(!said.out.contains("  repair: "), "{}", said.out);
    }
}
