//! Guards: the precautions of calls that only atomfix has overlapped. Readers and the users of separate objects do not wait for each other.

use super::{BUILD, GUARD, HARDEN, PROFILE, Sandbox, written};

const PER_OBJECT: &str = ", per object";

fn in_cpp(header: &str, library: &str, test: &str) -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.write("lib.h", format!("#include <pthread.h>\n{header}\n"));
    sandbox.write("lib.cpp", format!("#include \"lib.h\"\n{library}\n"));
    sandbox.write("test.cpp", format!("#include \"lib.h\"\n{test}\n"));
    sandbox.shell(&format!("FLAGS=-w; {BUILD}")).has(0, &[]);
    sandbox
}

/// The library gets precautions and no repair.
#[track_caller]
fn is_guarded(sandbox: &Sandbox, words: &[&str]) -> String {
    let said = sandbox.shell(&format!("{PROFILE}; {HARDEN} -v")).has(0, words).out;
    assert!(!said.contains("always on"), "{said}");
    said
}

/// Builds a client that runs two expressions in two threads, and fails if one is false or `last` is.
fn client(sandbox: &Sandbox, declarations: &str, [one, other, last]: [&str; 3]) {
    let (file, compiler) = if sandbox.path("lib.cpp").exists() { ("client.cpp", "c++") } else { ("client.c", "cc") };
    let main = format!(
        "static void *work(void *no) {{ assert({other}); return no; }}
int main(void) {{ pthread_t t; pthread_create(&t, 0, work, 0); assert({one}); pthread_join(t, 0); assert({last}); }}"
    );
    sandbox.write(file, format!("#include <assert.h>\n#include <pthread.h>\n{declarations}\n{main}\n"));
    sandbox.shell(&format!("atomfix {compiler} -g -pthread {file} -o client -Lbuild -lpart")).has(0, &[]);
}

/// Some schedule of the client fails with the original library, and none with the hardened one.
#[track_caller]
fn is_protected(sandbox: &Sandbox) {
    sandbox.shell("LD_LIBRARY_PATH=$PWD/build atomfix check ./client --max-schedules 1000").has(1, &[]);
    sandbox.shell("LD_LIBRARY_PATH=$PWD/dist atomfix check ./client --require-complete --max-schedules 5000").has(0, &["no failure found"]);
}

/// Whether a plain run has lost a hold. A client whose threads meet inside two calls does so unless they have separate locks.
fn loses_a_hold(sandbox: &Sandbox) -> bool {
    !sandbox.shell("ATOMFIX_OPTIONS=stats=1:max_overhead=none LD_LIBRARY_PATH=dist ./client").has(0, &[]).err.contains(", 0 events")
}

const MEET: &str = "static _Atomic int inside; static long meet(void) { for (inside++; inside < 2;) {} return 1; }";

#[test]
fn a_guard_that_keeps_the_mutex_lists_no_uses_so_that_any_wait_pins_it() {
    let library = "static pthread_mutex_t m; static int low, high;
void step(void) { pthread_mutex_lock(&m); low++, high++; pthread_mutex_unlock(&m); }
static int get(int *part) { pthread_mutex_lock(&m); int n = *part; pthread_mutex_unlock(&m); return n; }
int sum(void) { int n = get(&low); return n + get(&high); }";
    let sandbox = written(library, "void step(void); int sum(void); int main(void) { step(), sum(), step(); return sum() != 4; }");
    let guess = "sed -i 's/^needs-lock.*/&\\nis-precaution = true/' build/*.atomfix/witnesses.toml";
    sandbox.shell(&format!("{PROFILE}; {guess}; {HARDEN}")).has(0, &[GUARD, "by keeping the program's mutex"]);
    assert!(!sandbox.read("build/libpart.so.atomfix/plan.toml").contains("[[lock.use]]"));
}

#[test]
fn an_injected_guard_does_not_stand_in_for_a_mutex_that_can_be_taken() {
    let sandbox = written(
        "struct box { pthread_mutex_t mutex; char *text; };
static pthread_rwlock_t journal = PTHREAD_RWLOCK_INITIALIZER;
struct box *box_new(void) { return calloc(1, sizeof(struct box)); }
void box_set(struct box *box, const char *text) {
  pthread_mutex_lock(&box->mutex), pthread_rwlock_wrlock(&journal);
  free(box->text), box->text = strdup(text);
  pthread_rwlock_unlock(&journal), pthread_mutex_unlock(&box->mutex);
}
void box_clear(struct box *box) { pthread_mutex_lock(&box->mutex), free(box->text), box->text = 0, pthread_mutex_unlock(&box->mutex); }
int box_initial(struct box *box) { return box->text ? box->text[0] : 0; }",
        "struct box *box_new(void); void box_set(struct box *, const char *); int box_initial(struct box *);
int main(void) { struct box *box = box_new(); box_set(box, \"a\"); int first = box_initial(box); box_set(box, \"b\"); return first != 'a'; }",
    );
    is_guarded(&sandbox, &["which overlapped calls damage", "by taking the program's mutex"]);
    let declarations = "void *box_new(void), box_set(void *, const char *), box_clear(void *); int box_initial(void *); static void *box;
__attribute__((constructor)) static void fill(void) { box_set(box = box_new(), \"a\"); }";
    client(&sandbox, declarations, ["box_initial(box) % 'a' == 0", "(box_clear(box), 1)", "1"]);
    is_protected(&sandbox);
}

#[test]
fn a_const_method_that_evaluates_lazily_gets_a_lock_for_its_object() {
    let header = "class Path { public: Path(); int size() const, last() const;
private: void evaluate() const; mutable int *steps_, *points_ = nullptr, count_ = 0; };";
    let library = "Path::Path() : steps_(new int(2)) {}
void Path::evaluate() const { if (!steps_) return; points_ = new int[*steps_];
  for (count_ = 0; count_ < *steps_; count_++) points_[count_] = 3 * count_; delete steps_; steps_ = nullptr; }
int Path::size() const { evaluate(); return count_; }
int Path::last() const { evaluate(); return points_[count_ - 1]; }";
    let sandbox = in_cpp(header, library, "int main() { const Path path; return path.size() != 2; }");
    is_guarded(&sandbox, &[GUARD, PER_OBJECT, "last"]);
    client(&sandbox, "#include \"lib.h\"\nstatic const Path path;", ["path.size() == 2", "path.last() == 3", "1"]);
    is_protected(&sandbox);
}

const INTERN: &str = "#include <stdlib.h>\nstatic struct node { int key; struct node *next; } *known;
int intern(int key, void **out) { struct node *at = known; while (at && at->key != key) at = at->next;
  if (!at) { at = malloc(sizeof *at); at->key = key, at->next = known, known = at; }
  *out = at; return key; }";

#[test]
fn a_lookup_begins_in_read_mode_and_starts_again_to_insert() {
    let sandbox = written(INTERN, "int intern(int, void **); int main(void) { void *at; intern(1, &at), intern(2, &at); }");
    is_guarded(&sandbox, &[GUARD]);
    sandbox.shell("atomfix infer build/libpart.so; grep 'restarts = true' build/libpart.so.atomfix/plan.toml").has(0, &[]);
    client(&sandbox, "int intern(int, void **); static void *a, *b;", ["intern(1, &a)", "intern(1, &b)", "a == b"]);
    is_protected(&sandbox);
    assert!(!loses_a_hold(&sandbox));
}

#[test]
fn threads_with_separate_objects_do_not_wait_for_each_other() {
    let library = "struct sum { long total; }; void *make(void) { return calloc(1, 256); }
long add(struct sum *s, long (*fetch)(void)) { long old = s->total; return s->total = old + fetch(); }";
    let declared = "void *make(void); long add(void *, long (*)(void)); static long one(void) { return 1; }";
    let sandbox = written(library, &format!("{declared} int main(void) {{ return add(make(), one) != 1; }}"));
    is_guarded(&sandbox, &[GUARD, PER_OBJECT]);
    client(&sandbox, &format!("{declared} {MEET}"), ["add(make(), meet)", "add(make(), meet)", "1"]);
    assert!(!loses_a_hold(&sandbox));
    client(&sandbox, &format!("{declared} static long sum[1];"), ["add(sum, one)", "add(sum, one)", "*sum == 2"]);
    is_protected(&sandbox);
    for rule in ["[api]\nadd = \"concurrent\"\n", "[[require]]\nfunction = \"add\"\n"] {
        sandbox.write("atomfix.toml", rule);
        sandbox.shell(HARDEN).has(0, &["1 repair, always on", PER_OBJECT]);
    }
    sandbox.write("atomfix.toml", "[api]\nadd = \"not-concurrent\"\n");
    assert!(!sandbox.shell(HARDEN).out.contains("protects"));
}

mod whole {
    use super::*;

    #[test]
    fn a_table_without_its_mutex_is_guarded_in_all_its_users() {
        let library = "static pthread_mutex_t rooms; pthread_mutex_t *guards[2] = {&rooms}; static struct { int used, owner; } table[2][2];
static void enter(int kind) { if (guards[kind]) pthread_mutex_lock(guards[kind]); }
static void leave(int kind) { if (guards[kind]) pthread_mutex_unlock(guards[kind]); }
static int take(int kind, int owner) { int i = 0; enter(kind); while (i < 2 && table[kind][i].used) i++;
  if (i < 2) table[kind][i].used = 1, table[kind][i].owner = owner; leave(kind); return i; }
int room(int owner) { return take(0, owner); } int seat(int owner) { return take(1, owner); }
int cancel(int kind, int slot) { enter(kind); int owner = table[kind][slot].owner; table[kind][slot].used = 0; leave(kind); return owner; }";
        let declared = "int room(int), seat(int), cancel(int, int);";
        let sandbox = written(library, &format!("{declared} int main(void) {{ room(7), seat(1); }}"));
        is_guarded(&sandbox, &["(take): data race", "(cancel): data race"]);
        client(&sandbox, declared, ["cancel(1, seat(1)) == 1", "cancel(1, seat(2)) == 2", "1"]);
        is_protected(&sandbox);
    }

    #[test]
    fn data_whose_mutex_nothing_locks_is_guarded() {
        let header = "struct Picture { int cells[3], echo; };
class Radar { public: void sweep(int), picture(Picture &); private: pthread_mutex_t counting_{}, unused_{}; long sweeps_ = 0; Picture picture_{}; };";
        let library = "void Radar::sweep(int echo) { pthread_mutex_lock(&counting_), sweeps_++, pthread_mutex_unlock(&counting_);
  for (int &cell : picture_.cells) cell = echo; picture_.echo = echo; }
void Radar::picture(Picture &out) { out = picture_; }";
        let sandbox =
            in_cpp(header, library, "int main() { Radar radar; Picture seen; radar.sweep(2), radar.picture(seen), radar.sweep(3); }");
        sandbox.shell(&format!("{PROFILE}; {HARDEN}")).has(0, &[]);
        let declared = "#include \"lib.h\"\nstatic Radar radar; static Picture seen;";
        client(&sandbox, declared, ["(radar.sweep(1), 1)", "(radar.picture(seen), 1)", "seen.cells[0] == seen.echo"]);
        is_protected(&sandbox);
    }

    #[test]
    fn each_slot_of_an_array_has_its_own_lock() {
        let library = "static struct { long total, more[15]; } lanes[4];
long add(int lane, long (*fetch)(void)) { long old = lanes[lane].total; return lanes[lane].total = old + fetch(); }";
        let declared = "long add(int, long (*)(void)); static long one(void) { return 1; }";
        let sandbox = written(library, &format!("{declared} int main(void) {{ return add(0, one) != 1; }}"));
        is_guarded(&sandbox, &[GUARD, PER_OBJECT]);
        client(&sandbox, &format!("{declared} {MEET}"), ["add(0, meet)", "add(1, meet)", "1"]);
        assert!(!loses_a_hold(&sandbox));
        client(&sandbox, declared, ["add(1, one)", "add(1, one)", "add(1, one) == 3"]);
        is_protected(&sandbox);
    }

    #[test]
    fn an_untested_reader_holds_the_lock_in_read_mode() {
        let library = "static long factors[4]; static int count;
void enter(long factor, int *id) { *id = count, factors[count] = factor, count++; }
long convert(int id, long amount) { return id < count ? amount * factors[id] : -1; }";
        let sandbox = written(library, "void enter(long, int *); int main(void) { int id; enter(1, &id), enter(9, &id); }");
        is_guarded(&sandbox, &[GUARD, "(convert): data race"]);
        sandbox.shell("atomfix infer build/libpart.so").has(0, &[]);
        let plan: model::plan::Plan = toml::from_str(&sandbox.read("build/libpart.so.atomfix/plan.toml")).expect("a plan");
        let reader = plan.locks[0].pairs.iter().find(|pair| pair.from.contains("(convert)")).expect("a pair").function;
        let modes = plan.locks[0].operations.iter().filter(|one| one.function == reader).filter_map(|one| match one.action {
            model::plan::Action::Acquire(mode, _) => Some(mode),
            _ => None,
        });
        assert_eq!(modes.max(), Some(model::pair::Mode::R));
    }
}

/// The test takes only one branch of `report`, so the witness knows only `sum`.
#[test]
fn a_guard_and_a_precaution_that_take_one_mutex_in_one_place_are_one_lock() {
    let library = "static pthread_mutex_t mutex; static long sum; static char *name;
void add(void) { pthread_mutex_lock(&mutex); sum++; pthread_mutex_unlock(&mutex); }
void rename_to(const char *text) { pthread_mutex_lock(&mutex); free(name), name = strdup(text); pthread_mutex_unlock(&mutex); }
long report(int is_long) { return is_long ? (name ? strlen(name) : 0) : ++sum; }";
    let sandbox = written(library, "void add(void); long report(int); int main(void) { add(), report(0), add(); }");
    let said = sandbox.shell(&format!("{PROFILE}; {HARDEN} -v; cat build/*.atomfix/plan.toml"));
    said.has(0, &[GUARD, "by taking the program's mutex", r#"evidence = ["overlap", "break"]"#]);
}

/// No lock spans the sleep, but one still keeps the update before it whole.
#[test]
fn a_witness_that_no_lock_repairs_still_gets_one() {
    let library = "#include <unistd.h>\nstatic pthread_mutex_t m; static int total;
static int get(void) { pthread_mutex_lock(&m); int n = total; pthread_mutex_unlock(&m); return n; }
static void set(int n) { pthread_mutex_lock(&m); total = n; pthread_mutex_unlock(&m); }
int add(void) { set(get() + 1); int n = get(); usleep(1); return set(n + 1), n; }";
    let sandbox = written(library, "int add(void); int main(void) { add(), add(); }");
    sandbox.shell(PROFILE).has(0, &["  not repaired: ", "they get only a precaution"]);
    sandbox.shell(&format!("{HARDEN} -v")).has(0, &["found by `profile`, and not repaired: ", GUARD, "(add): "]);
}

/// The repair of the deadlock is a lock by type, since two mutexes take part. It would not keep another holder of `outer` out of the gap.
#[test]
fn a_gap_is_closed_beside_the_injected_lock_of_a_witness() {
    let library = "static pthread_mutex_t outer, inner; static int waiting, cancelled, idle;
void rest(void) { pthread_mutex_lock(&outer), idle++, pthread_mutex_unlock(&outer); }
void cancel(void) {
    pthread_mutex_lock(&outer), pthread_mutex_lock(&inner);
    int before = waiting;
    pthread_mutex_unlock(&outer), pthread_mutex_lock(&outer);
    waiting = before - 1, cancelled++;
    pthread_mutex_unlock(&inner), pthread_mutex_unlock(&outer);
}";
    let said = written(library, "void cancel(void); int main(void) { cancel(), cancel(); }").shell(&format!("{PROFILE}; {HARDEN} -v"));
    said.has(0, &["1 repair, always on", GUARD, "a split critical section, by keeping the program's mutex"]);
}
