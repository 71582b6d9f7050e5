//! Precautions that the program's own locks call for, although its test runs one worker only and so shows no race.

use crate::check::sandbox::Sandbox;

/// `app WORKERS ROUNDS`. The main thread first works alone. `CODE` defines `operation` and `is_right`.
pub(super) const PROGRAM: &str = "#include <pthread.h>
#include <stdlib.h>
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static long rounds;
CODE
static void *work(void *unused) {
    for (long round = 0; round < rounds; round++) operation(round);
    return unused;
}
int main(int count, char **words) {
    pthread_t threads[2];
    int workers = atoi(words[1]);
    rounds = atol(words[2]);
    work(0);
    for (int n = 0; n < workers; n++) pthread_create(&threads[n], 0, work, 0);
    for (int n = 0; n < workers; n++) pthread_join(threads[n], 0);
    return !is_right((workers + 1) * rounds);
}
";

const STACK: &str = "static long depth, slots[4];
static void push_locked(long value) { slots[depth] = value; depth++; }
static void pop_locked(void) { depth--; slots[depth] = 0; }
static void push(long value) { pthread_mutex_lock(&mutex); push_locked(value); pthread_mutex_unlock(&mutex); }
static void pop(void) { pop_locked(); }
void clear(void) { pthread_mutex_lock(&mutex); while (depth) pop_locked(); pthread_mutex_unlock(&mutex); }
static void operation(long round) { push(1); pop(); }
static int is_right(long operations) { return depth == 0 && slots[0] + slots[1] == 0; }";

const SPLIT: &str = "static long total;
static void operation(long round) {
    pthread_mutex_lock(&mutex);
    long before = total;
    pthread_mutex_unlock(&mutex);
    before++;
    pthread_mutex_lock(&mutex);
    total = before;
    pthread_mutex_unlock(&mutex);
}
static int is_right(long operations) { return total == operations; }";

/// What `harden` says of a program that was profiled with one worker.
fn hardened(code: &str) -> (Sandbox, String) {
    let sandbox = Sandbox::new();
    sandbox.compile("app.c", &PROGRAM.replace("CODE", code), &[]);
    let said = sandbox.shell("atomfix profile ./app --runs 3 --no-experiments -- 1 2 && atomfix harden ./app -v -o app.hard").has(0, &[]);
    (sandbox, said.out)
}

/// How many locks of the discipline a summary lists. None may be a repair.
pub(super) fn suspects(summary: &str) -> usize {
    assert!(!summary.contains("always on"), "{summary}");
    let locks = summary.lines().filter(|line| line.starts_with("lock"));
    locks.filter(|line| line.contains("which is locked elsewhere") || line.contains("a split critical section")).count()
}

/// With two workers the original fails in some schedule, and the hardened file in none and not under load, while its precautions are on.
pub(super) fn is_protected(code: &str, lock: &str) {
    let (sandbox, summary) = hardened(code);
    assert!(summary.contains(lock) && suspects(&summary) == 1, "{summary}");
    sandbox.shell("atomfix check ./app.hard -- 2 1").has(0, &["no failure found (complete search)", "only precautions"]);
    sandbox.shell("ATOMFIX_OPTIONS=max_overhead=none ./app.hard 2 100000").has(0, &[]);
}

#[test]
fn a_call_that_lacks_the_mutex_of_its_callee_takes_it() {
    is_protected(STACK, "which is locked elsewhere, by taking the program's mutex");
}

#[test]
fn coverage_ranks_the_suspect_with_a_precaution_above_a_doubtful_one_without() {
    let peek = "static void peek(void) { if (depth > 2 && slots[depth - 1]) pthread_mutex_lock(&mutex), pthread_mutex_unlock(&mutex); }
        static void operation(long round) { clear(); peek();";
    let (sandbox, summary) = hardened(&STACK.replace("static void operation(long round) {", peek));
    assert!(suspects(&summary) == 1 && summary.contains("(pop)") && !summary.contains("(peek)"), "{summary}");
    let listed = sandbox.test("./app --coverage -- 1 2").has(0, &[" without mutex"]).out;
    let [pop, peek] = ["pop uses", "peek uses"].map(|text| listed.find(text));
    assert!(pop.is_some() && pop < peek, "{listed}");
}

const CHECKED: &str = "static struct film { long frames; } *film;
static long stock = 1;
static void toggle(void) { pthread_mutex_lock(&mutex); if (film) free(film), film = 0; else film = calloc(1, 8); pthread_mutex_unlock(&mutex); }
static void restock(void) { pthread_mutex_lock(&mutex); if (stock < 0) abort(); stock = 1; pthread_mutex_unlock(&mutex); }
static void act(void) { if (!CHECK) return; pthread_mutex_lock(&mutex); ACT; pthread_mutex_unlock(&mutex); }
static void operation(long round) { toggle(); act(); toggle(); restock(); }
static int is_right(long operations) { return 1; }";

#[test]
fn a_check_before_the_lock_takes_the_mutex_unless_the_section_repeats_it() {
    for (check, act) in [("film", "film->frames++"), ("stock", "stock--")] {
        let code = CHECKED.replace("CHECK", check);
        is_protected(&code.replace("ACT", act), "which is locked elsewhere, by taking the program's mutex");
        let (_, summary) = hardened(&code.replace("ACT", &format!("if ({check}) {act}")));
        assert_eq!(suspects(&summary), 0, "{summary}");
    }
}

/// Only the second worker calls `FAULTY`, so the profile never does.
const UNTESTED: &str = "static void operation(long round) {
    static _Atomic int threads;
    static _Thread_local int own;
    if (!own) own = ++threads;
    if (own > 2) FAULTY(); else LOCKED();
}";

#[test]
fn an_untested_search_holds_the_mutex_from_the_root_to_its_update() {
    let code = "static struct node { struct node *next; long key, count; } *root;
        static struct node **last(void) { struct node **at = &root; while (*at && (*at)->key) at = &(*at)->next; return at; }
        static void renew(void) {
            pthread_mutex_lock(&mutex);
            struct node **at = last(), *old = *at;
            *at = calloc(1, sizeof **at), (*at)->count = (old ? old->count : 0) + 1, free(old);
            pthread_mutex_unlock(&mutex);
        }
        static long total(void) { pthread_mutex_lock(&mutex); long count = ++root->count - 1; pthread_mutex_unlock(&mutex); return count; }
        static void bump(void) { struct node *found = root; while (found->key) found = found->next; found->count++; }
        static int is_right(long operations) { return total() == operations; }";
    is_protected(&format!("{code}\n{}", UNTESTED.replace("FAULTY", "bump").replace("LOCKED", "renew")), "by taking the program's mutex");
}

#[test]
fn an_untested_scan_holds_the_mutex_over_all_elements() {
    let code = "static long limits[3];
        static void raise_all(void) { pthread_mutex_lock(&mutex); for (int n = 0; n < 3; n++) limits[n]++; pthread_mutex_unlock(&mutex); }
        static void scan(void) { long sum = 0; for (int n = 0; n < 3; n++) sum += limits[n]; if (sum % 3) abort(); }
        static int is_right(long operations) { return 1; }";
    is_protected(
        &format!("{code}\n{}", UNTESTED.replace("FAULTY", "scan").replace("LOCKED", "raise_all")),
        "by taking the program's mutex",
    );
}

#[test]
fn a_section_that_is_split_for_nothing_is_joined() {
    is_protected(SPLIT, "a split critical section, by keeping the program's mutex");
}

#[test]
fn a_gap_in_a_loop_stays_open_though_the_loop_does_its_own_work() {
    let code = "static long queued, done;
        static void operation(long round) {
            pthread_mutex_lock(&mutex);
            for (queued++; queued > 0; queued--, done++) pthread_mutex_unlock(&mutex), pthread_mutex_lock(&mutex);
            pthread_mutex_unlock(&mutex);
        }
        static int is_right(long operations) { return done == operations; }";
    let (_, summary) = hardened(code);
    assert_eq!(suspects(&summary), 0, "{summary}");
}

#[test]
fn a_loop_that_repeats_a_walk_is_no_walk() {
    let sandbox = Sandbox::new();
    let code = "static volatile long cells[4];
        static long scan(void) { long sum = 0; for (int n = 0; n < 4; n++) { sum += cells[n]; sum += cells[n]; } return sum; }
        static void scan_often(void) {
            for (int again = 0; again < 3; again++) scan(); // outer
        }
        static void operation(long round) { scan_often(); cells[round % 4] = 1; }
        static int is_right(long operations) { return 1; }";
    let source = PROGRAM.replace("CODE", code);
    sandbox.compile("app.c", &source, &[]);
    let said = sandbox.shell("atomfix profile ./app --runs 5 --no-experiments -- 2 2 && atomfix infer -v ./app").has(0, &[]).out;
    let place = format!("app.c:{} (scan_often): ", source.lines().position(|line| line.ends_with("// outer")).unwrap() + 1);
    let said: Vec<&str> = said.lines().filter(|line| line.contains(&place)).collect();
    assert!(!said.is_empty() && said.iter().all(|line| line.contains("spans iterations of a loop")), "{said:?}");
}

#[test]
fn a_reader_that_unlocks_in_order_to_write_leaves_no_gap() {
    let code = "static pthread_rwlock_t table = PTHREAD_RWLOCK_INITIALIZER;
        static long entries[2];
        static void operation(long round) {
            pthread_rwlock_rdlock(&table);
            long found = entries[round % 2];
            pthread_rwlock_unlock(&table);
            if (found > 1) return;
            pthread_rwlock_wrlock(&table);
            if (entries[round % 2] < 2) entries[round % 2]++;
            pthread_rwlock_unlock(&table);
        }
        static int is_right(long operations) { return entries[0] == 2; }";
    let (_, summary) = hardened(code);
    assert_eq!(suspects(&summary), 0, "{summary}");
    let (_, summary) = hardened(&code.replace("rdlock", "wrlock"));
    assert!(summary.contains("split critical section"), "{summary}");
}

#[test]
fn a_callee_that_unlocks_in_order_to_work_leaves_no_gap() {
    let code = "static long done;
        static void run_unlocked(void) { pthread_mutex_unlock(&mutex); free(malloc(8)); }
        static void operation(long round) {
            pthread_mutex_lock(&mutex);
            run_unlocked();
            pthread_mutex_lock(&mutex);
            done++;
            pthread_mutex_unlock(&mutex);
        }
        static int is_right(long operations) { return done == operations; }";
    let (_, summary) = hardened(code);
    assert!(!summary.contains("split critical section"), "{summary}");
}

#[test]
fn the_way_around_work_that_is_done_unlocked_is_no_gap() {
    let code = "static long done;
        static void work_unlocked(void) { free(malloc(8)); }
        static void operation(long round) {
            pthread_mutex_lock(&mutex);
            done++;
            pthread_mutex_unlock(&mutex);
            if (round == WHEN) work_unlocked();
            pthread_mutex_lock(&mutex);
            done++;
            pthread_mutex_unlock(&mutex);
        }
        static int is_right(long operations) { return done == 2 * operations; }";
    let (_, summary) = hardened(&code.replace("WHEN", "1"));
    assert_eq!(suspects(&summary), 0, "{summary}");
    let (_, summary) = hardened(&code.replace("WHEN", "-1"));
    assert!(summary.contains("split critical section"), "work that no run did shows nothing: {summary}");
}

/// The worker makes the first call of `kind`, with the mutex.
#[test]
fn a_global_that_its_function_sets_once_has_no_guard() {
    let code = "static long total;
        static long kind(void) { static long known; if (!known) known = random() + 1; return known; }
        static void add(void) { pthread_mutex_lock(&mutex); total += kind() > 0; pthread_mutex_unlock(&mutex); }
        static int is_stable(void) { return kind() == kind(); }
        static void operation(long round) { static long calls; if (++calls > rounds) add(), is_stable(); }
        static int is_right(long operations) { return 1; }";
    let (_, summary) = hardened(code);
    assert_eq!(suspects(&summary), 0, "{summary}");
}

#[test]
fn an_initialization_and_a_private_use_in_several_functions_are_no_faults() {
    let code = "struct list { long length; };
        static struct list shared;
        static void add(struct list *list) { list->length++; }
        static void reset(struct list *list) { list->length = 0; }
        static long one(void) { struct list own; reset(&own); add(&own); return own.length; }
        static long two(void) { struct list own; reset(&own); add(&own); add(&own); return own.length; }
        static void operation(long round) { if (one() < two()) { pthread_mutex_lock(&mutex); add(&shared); pthread_mutex_unlock(&mutex); } }
        static int is_right(long operations) { return shared.length == operations; }";
    for code in [code.to_owned(), code.replace("add(&own);", "").replace("one() < two()", "one() == 0")] {
        let (_, summary) = hardened(&code);
        assert_eq!(suspects(&summary), 0, "{summary}");
    }
}

#[test]
fn a_gap_in_which_a_loop_waits_for_another_thread_stays_open() {
    let code = "static long arrived, needed;
        static void let_in(void) { pthread_mutex_unlock(&mutex); pthread_mutex_lock(&mutex); }
        static void operation(long round) {
            pthread_mutex_lock(&mutex);
            arrived++;
            while (arrived > rounds && arrived < 2 * rounds - 1) { WAIT }
            pthread_mutex_unlock(&mutex);
        }
        static int is_right(long operations) { return arrived == operations; }";
    for wait in ["pthread_mutex_unlock(&mutex); pthread_mutex_lock(&mutex);", "let_in();"] {
        let (sandbox, summary) = hardened(&code.replace("WAIT", wait));
        assert!(!summary.contains("split critical section"), "{summary}");
        sandbox.shell("./app.hard 2 3").has(0, &[]);
    }
}

/// A mutex behind two wrappers, whose error path calls a function that is not declared `noreturn`, and a list that serves several members.
const WRAPPED: &str = "#include <stdio.h>
struct lock { pthread_mutex_t mutex; };
struct list { long length, sum; };
static struct queue { struct list free, ready; struct lock lock; } *queue = &(struct queue){.lock = {PTHREAD_MUTEX_INITIALIZER}};
static void panic(const char *what) { fputs(what, stderr); abort(); }
static void enter(struct lock *lock) { if (pthread_mutex_lock(&lock->mutex)) panic(\"lock\"); }
static void leave(struct lock *lock) { if (pthread_mutex_unlock(&lock->mutex)) panic(\"unlock\"); }
static void lock(struct lock *lock) { enter(lock); }
static void unlock(struct lock *lock) { leave(lock); }
static void add(struct list *list, long by) { list->length += by; list->sum += by; }
static long length(struct list *list) { return list->length; }
static void take(struct queue *queue) { lock(&queue->lock); add(&queue->ready, -1); add(&queue->free, 1); unlock(&queue->lock); }
static void give(struct queue *queue) { GIVE }
static void operation(long round) { struct list own = {0}; add(&own, 1); give(queue); take(queue); }
static int is_right(long n) { return length(&queue->ready) == 0 && queue->ready.sum == 0 && length(&queue->free) == n; }";

#[test]
fn a_member_that_a_shared_container_changes_gets_the_mutex_of_its_record() {
    is_protected(&WRAPPED.replace("GIVE", "add(&queue->ready, 1);"), "which is locked elsewhere, by taking the program's mutex");
}

#[test]
fn what_a_field_points_to_gets_the_mutex_of_its_record() {
    let code = "struct tree { long size; };
        static struct store { pthread_mutex_t mutex; struct tree *tree; } *store = &(struct store){.tree = &(struct tree){0}};
        static void grow(struct tree *tree, long by) { tree->size += by; }
        static void put(struct store *store) { pthread_mutex_lock(&store->mutex); grow(store->tree, 2); pthread_mutex_unlock(&store->mutex); }
        static void drop(struct store *store) { grow(store->tree, -1); }
        static void one(void) { struct tree own = {0}; grow(&own, 1); }
        static void operation(long round) { one(); put(store); drop(store); }
        static int is_right(long operations) { return store->tree->size == operations; }";
    let (sandbox, summary) = hardened(code);
    assert!(summary.contains("store.tree, which is locked elsewhere, by taking the program's mutex"), "{summary}");
    sandbox.shell("ATOMFIX_OPTIONS=max_overhead=none ./app.hard 2 100000").has(0, &[]);
}

#[test]
fn a_gap_between_nested_wrappers_is_closed() {
    let give = "lock(&queue->lock); long seen = length(&queue->ready); unlock(&queue->lock);
        lock(&queue->lock); queue->ready.length = seen + 1; queue->ready.sum++; unlock(&queue->lock);";
    is_protected(&WRAPPED.replace("GIVE", give), "a split critical section, by keeping the program's mutex");
}

#[test]
fn wrappers_and_a_container_that_are_used_rightly_get_no_repair() {
    let (_, summary) = hardened(&WRAPPED.replace("GIVE", "lock(&queue->lock); add(&queue->ready, 1); unlock(&queue->lock);"));
    assert_eq!(suspects(&summary), 0, "{summary}");
}

#[test]
fn a_reader_of_two_fields_takes_the_mutex_of_their_object() {
    let code = "static struct span { pthread_mutex_t mutex; long from, to; } *span = &(struct span){PTHREAD_MUTEX_INITIALIZER};
        static void move(struct span *span) { pthread_mutex_lock(&span->mutex); span->from++; span->to++; pthread_mutex_unlock(&span->mutex); }
        static long start(struct span *span) { pthread_mutex_lock(&span->mutex); long at = span->from; pthread_mutex_unlock(&span->mutex); return at; }
        static long width(struct span *span) { return span->to - span->from; }
        static void operation(long round) { move(span); if (width(span)) abort(); }
        static int is_right(long operations) { return start(span) == operations; }";
    is_protected(code, "span.from, which is locked elsewhere, by taking the program's mutex");
}

/// The library locks through its host's callbacks, and only where the host has asked for it. Its test uses one thread.
#[test]
fn a_library_that_locks_through_callbacks_is_protected_by_a_test_without_threads() {
    let library = "struct hooks { void (*lock)(void *), (*unlock)(void *); } hooks;
        struct counter { void *mutex; long value, changes; };
        #define LOCK(c) if (c->mutex) hooks.lock(c->mutex)
        #define UNLOCK(c) if (c->mutex) hooks.unlock(c->mutex)
        void down(struct counter *c) { LOCK(c); c->value--; c->changes++; UNLOCK(c); }
        void up(struct counter *c) { UP }";
    let host = "#include <pthread.h>
        #include <stdlib.h>
        extern struct hooks { void (*lock)(void *), (*unlock)(void *); } hooks;
        static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
        static struct counter { void *mutex; long value, changes; } counter = {&mutex};
        void up(struct counter *), down(struct counter *);
        static void lock(void *mutex) { pthread_mutex_lock(mutex); }
        static void unlock(void *mutex) { pthread_mutex_unlock(mutex); }
        static void *work(void *rounds) { for (long n = 0; n < (long)rounds; n++) up(&counter), down(&counter); return 0; }
        int main(int count, char **words) {
            pthread_t other;
            hooks = (struct hooks){lock, unlock};
            if (count == 1) return work((void *)3) != 0;
            pthread_create(&other, 0, work, (void *)200000), work((void *)200000), pthread_join(other, 0);
            return counter.value != 0 || counter.changes != 800000;
        }";
    let split = "LOCK(c); long seen = c->value; UNLOCK(c); LOCK(c); c->value = seen + 1; c->changes++; UNLOCK(c);";
    for (up, repair) in [("c->value++; c->changes++;", "which is locked elsewhere"), (split, "a split critical section")] {
        let sandbox = Sandbox::new();
        sandbox.write("counter.c", library.replace("UP", up));
        sandbox.write("host.c", host);
        let build = "atomfix cc -g -O1 -shared -fPIC counter.c -o libcounter.so && cc -pthread host.c -L. -lcounter -o host && mkdir hard";
        let harden = "LD_LIBRARY_PATH=. atomfix profile libcounter.so --no-experiments -- ./host &&
            atomfix harden libcounter.so --no-experiments -o hard/libcounter.so";
        sandbox.shell(&format!("{build} && {harden}")).has(0, &[repair, "1 precaution,"]);
        sandbox.shell("ATOMFIX_OPTIONS=max_overhead=none LD_LIBRARY_PATH=hard ./host load").has(0, &[]);
    }
}

#[test]
fn what_the_seventieth_thread_hands_over_under_a_mutex_is_no_race() {
    let program = "#include <pthread.h>
        #include <stdlib.h>
        static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
        static long *slot;
        static void *make(void *unused) {
            long *made = malloc(sizeof *made);
            *made = 1;
            pthread_mutex_lock(&mutex), slot = made, pthread_mutex_unlock(&mutex);
            return unused;
        }
        int main(void) {
            for (int n = 0; n < 70; n++) {
                pthread_t maker;
                pthread_create(&maker, 0, make, 0), pthread_join(maker, 0);
                if (++*slot != 2) return 1;
            }
        }";
    let sandbox = Sandbox::new();
    sandbox.compile("app.c", program, &[]);
    let said = sandbox.shell("atomfix profile ./app --runs 2 --no-experiments && atomfix infer ./app -v").has(0, &[]);
    assert!(!said.out.contains("data race"), "{}", said.out);
}

/// The test adds in one phase and removes in the next, so only the removals race. The mutex has no name that a function could take.
#[test]
fn an_atomic_update_makes_the_locked_ones_of_its_field_atomic_too() {
    let program = "#include <pthread.h>
        #include <stdlib.h>
        static struct table { long size; } *table = &(struct table){0};
        static void *mutex(void) { static pthread_mutex_t one = PTHREAD_MUTEX_INITIALIZER; return &one; }
        static long rounds;
        static void *add(void *unused) {
            for (long n = 0; n < rounds; n++) pthread_mutex_lock(mutex()), table->size++, pthread_mutex_unlock(mutex());
            return unused;
        }
        static void *take(void *unused) {
            for (long n = 0; n < rounds; n++) table->size--;
            return unused;
        }
        static void both(void *one(void *), void *other(void *)) {
            pthread_t threads[2];
            pthread_create(threads, 0, one, 0), pthread_create(threads + 1, 0, other, 0);
            pthread_join(threads[0], 0), pthread_join(threads[1], 0);
        }
        int main(int count, char **words) {
            rounds = atol(words[1]);
            if (count == 2) return both(add, add), both(take, take), 0;
            both(add, take);
            return table->size != 0;
        }";
    let sandbox = Sandbox::new();
    sandbox.compile("app.c", program, &[]);
    let harden = "atomfix profile ./app --runs 3 --no-experiments -- 100 && atomfix harden ./app --max-overhead 0 -o app.hard";
    sandbox.shell(harden).has(0, &["table.size, by an atomic instruction"]);
    sandbox.shell("atomfix check ./app.hard -- 1 together").has(0, &["no failure found (complete search)", " gone"]);
}

#[test]
fn of_two_nested_mutexes_the_inner_is_the_guard() {
    let code = "static pthread_mutex_t tail = PTHREAD_MUTEX_INITIALIZER;
        static long members;
        static void collect(void) {
            pthread_mutex_lock(&OUTER); pthread_mutex_lock(&INNER);
            members--;
            pthread_mutex_unlock(&INNER); pthread_mutex_unlock(&OUTER);
        }
        static void join(void) { members++; }
        static void operation(long round) { join(); collect(); }
        static int is_right(long operations) { return members == 0; }";
    for (outer, inner) in [("mutex", "tail"), ("tail", "mutex")] {
        let (sandbox, _) = hardened(&code.replace("OUTER", outer).replace("INNER", inner));
        let plan = sandbox.shell("grep -A1 lock.address app.atomfix/plan.toml").has(0, &[]).out;
        assert!(plan.contains(&format!("\"{inner}@")) && !plan.contains(&format!("\"{outer}@")), "{plan}");
    }
}

#[test]
fn a_function_that_wakes_a_futex_lacks_no_mutex() {
    let code = "#include <unistd.h>
        #include <sys/syscall.h>
        static struct gate { long turns; volatile int word; } gate;
        static void wake(struct gate *gate) { if (gate->word) { gate->word = 0; WAKE; } }
        static void turn(void) { pthread_mutex_lock(&mutex); gate.turns++; gate.word = 1; pthread_mutex_unlock(&mutex); }
        static void leave(void) { wake(&gate); }
        static void operation(long round) { turn(); leave(); }
        static int is_right(long operations) { return gate.turns == operations; }";
    let (_, summary) = hardened(&code.replace("WAKE", "syscall(SYS_futex, &gate->word, 1, 1, 0, 0, 0)"));
    assert_eq!(suspects(&summary), 0, "{summary}");
    let (_, summary) = hardened(&code.replace("WAKE", ""));
    assert!(summary.contains("which is locked elsewhere"), "{summary}");
}
