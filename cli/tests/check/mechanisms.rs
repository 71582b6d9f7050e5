//! Repairs that take the program's own mutex, or lock a whole object.

use crate::check::sandbox::Sandbox;

/// `flush` forgets the mutex of its base class. The data lies in a member, whose code does not know that mutex.
const LOG: &str = "#include <cassert>
#include <cstdlib>
#include <mutex>
#include <thread>
#include <vector>
struct Sink { virtual ~Sink() {} std::mutex mutex; };
struct Buffer {
    void add(int n) { items.push_back(n); }
    long drain() { long sum = 0; for (int n : items) sum += n; items.clear(); return sum; }
    std::vector<int> items;
};
struct Log : Sink {
    void write(int n) { std::lock_guard<std::mutex> guard(mutex); buffer.add(n); }
    void flush() { total += buffer.drain(); }
    Buffer buffer;
    long total = 0;
};
int main(int count, char **v) {
    const long n = count > 1 ? atol(v[1]) : 2;
    Log *log = new Log;
    log->write(1);
    std::thread writer([&] { for (long i = 0; i < n; i++) log->write(1); });
    for (long i = 0; i < n / 2; i++) log->flush();
    writer.join();
    log->flush();
    assert(log->total == n + 1);
}
";

/// `reset` forgets the lock, which the others take through a wrapper. `KIND` stands for its kind.
const TALLY: &str = "#include <assert.h>
#include <pthread.h>
#include <stdlib.h>
struct tally { long open, closed; pthread_KIND_t lock; };
static void enter(pthread_KIND_t *lock) { pthread_KIND_lock(lock); }
static void leave(pthread_KIND_t *lock) { pthread_KIND_unlock(lock); }
static void add(struct tally *t) { enter(&t->lock); t->open++; leave(&t->lock); }
static void reset(struct tally *t) { long n = t->open; t->closed += n; t->open = 0; }
static void *adds(void *t) { add(t); return 0; }
int main(void) {
    struct tally *t = calloc(1, sizeof *t);
    pthread_t other;
    pthread_KIND_init(&t->lock, 0);
    pthread_create(&other, 0, adds, t);
    reset(t);
    pthread_join(other, 0);
    assert(t->open + t->closed == 1);
}
";

/// `bump_and_count` forgets the mutex, and reaches the node through a smart pointer.
const LIST: &str = "#include <cassert>
#include <memory>
#include <mutex>
#include <thread>
struct Node { char name[8]; int value = 1; };
static int twice(int n) { return 2 * n; }
struct List {
    void bump() { std::lock_guard<std::mutex> guard(mutex); head->value++; }
    void bump_and_count() { Node *node = head.get(); node->value = twice(node->value) / 2 + 1; visits++; }
    std::mutex mutex;
    std::shared_ptr<Node> head = std::make_shared<Node>();
    int visits = 0;
};
int main() {
    List list;
    std::thread other([&] { list.bump(); });
    list.bump_and_count();
    other.join();
    assert(list.head->value == 3);
}
";

/// The flag is set and signaled between the waiter's test and its wait. With an argument, the holder of the mutex also waits for a thread that sets it.
const STOP: &str = "#include <pthread.h>
#include <stdatomic.h>
#include <unistd.h>
static pthread_mutex_t m = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t c = PTHREAD_COND_INITIALIZER;
static atomic_int stop;
static void *waits(void *p) { pthread_mutex_lock(&m); while (!stop) pthread_cond_wait(&c, &m); pthread_mutex_unlock(&m); return p; }
static void halt(void) { stop = 1; pthread_cond_signal(&c); }
int main(int count, char **v) {
    pthread_t t;
    pthread_create(&t, 0, waits, 0);
    usleep(20000);
    if (count > 1) { pthread_mutex_lock(&m); pthread_t u; pthread_create(&u, 0, (void *(*)(void *))halt, 0); pthread_join(u, 0); pthread_mutex_unlock(&m); }
    halt();
    return pthread_join(t, 0);
}
";

/// Two fields of one object must change together.
const RANGE: &str = "#include <assert.h>
#include <pthread.h>
#include <stdlib.h>
struct range { long low; char between[200]; long high; };
static void set(struct range *r, long n) { r->low = n; r->high = n + 1; }
static long width(struct range *r) { return r->high - r->low; }
static void *sets(void *r) { set(r, 10); return 0; }
int main(void) {
    struct range *r = calloc(1, sizeof *r);
    pthread_t t;
    set(r, 0);
    pthread_create(&t, 0, sets, r);
    assert(width(r) == 1);
    return pthread_join(t, 0);
}
";

const FIX: &str = "atomfix fix ./app -o fixed && atomfix infer ./app";
const TAKES: &str = "by taking the program's mutex";

#[test]
fn only_the_method_that_forgot_the_mutex_takes_it() {
    let sandbox = Sandbox::new();
    sandbox.compile("app.cpp", LOG, &[]);
    sandbox.shell("atomfix profile ./app --seed 1 --runs 100 && atomfix harden ./app -o fixed").has(0, &["1 repair, always on", TAKES]);
    let plan = sandbox.read("app.atomfix/plan.toml");
    let repair = plan.split("[[lock]]").find(|lock| lock.contains("class = \"repair\"")).expect("a repair");
    let operations = repair.split_once("[[lock.operation]]").expect("operations").1.split("[[refused]]").next().expect("text");
    assert!(operations.contains("Log::flush") && !operations.contains("Buffer::") && !operations.contains("Log::write"), "{operations}");
    sandbox.shell("./fixed 200000").has(0, &[]);
}

#[test]
fn a_taken_mutex_on_a_lock_order_cycle_is_not_certified() {
    let source = LIST
        .replace("static int twice(int n) {", "static pthread_mutex_t audit;\nstatic int twice(int n) { ENTER; LEAVE;")
        .replace("    int visits", "    void check() { ENTER; std::lock_guard<std::mutex> guard(mutex); LEAVE; }\n    int visits")
        .replace("    assert(", "    list.check();\n    assert(")
        .replace("ENTER", "pthread_mutex_lock(&audit)")
        .replace("LEAVE", "pthread_mutex_unlock(&audit)");
    let sandbox = Sandbox::new();
    sandbox.compile("app.cpp", &source, &[]);
    sandbox.shell(FIX).has(0, &[TAKES]);
    let plan = sandbox.read("app.atomfix/plan.toml");
    let repair = plan.split("[[lock]]").find(|lock| lock.contains("class = \"repair\"")).expect("a repair");
    assert!(repair.contains("\"guarded\"") && !repair.contains("\"certified\""), "{repair}");
}

#[test]
fn a_member_mutex_is_not_mistaken_for_a_global_of_its_type() {
    let sandbox = Sandbox::new();
    sandbox.compile(
        "app.cpp",
        &LIST.replace("    List list;", "    static std::mutex other_use;\n    other_use.lock();\n    List list;"),
        &[],
    );
    // Without failing runs, only the race speaks for a mutex.
    sandbox.shell("atomfix profile ./app --runs 4 --seed 2 --no-experiments && atomfix infer ./app").has(0, &[TAKES]);
    assert!(sandbox.read("app.atomfix/plan.toml").contains("record = \"List\""));
    sandbox.shell(&format!("rm -r app.atomfix; {FIX}")).has(0, &["1 repair, always on", TAKES]);
    assert!(sandbox.read("app.atomfix/plan.toml").contains("record = \"List\""));
}

#[test]
fn a_method_takes_its_objects_mutex_for_data_on_the_heap() {
    let sandbox = Sandbox::new();
    sandbox.compile("app.cpp", LIST, &[]);
    sandbox.shell(FIX).has(0, &["1 repair, always on", TAKES]);
}

#[test]
fn a_mutex_behind_a_wrapper_is_taken_and_a_spin_lock_is_not() {
    let sandbox = Sandbox::new();
    sandbox.compile("app.c", &TALLY.replace("KIND", "mutex"), &[]);
    sandbox.shell(FIX).has(0, &[TAKES]);
    let edit = "sed -i 's/^offset = 16$/offset = 8/' app.atomfix/plan.toml; atomfix harden ./app --plan app.atomfix/plan.toml -o edited";
    sandbox.shell(edit).has(2, &["reaches no mutex at offset 8 of a tally"]);

    let sandbox = Sandbox::new();
    sandbox.compile("app.c", &TALLY.replace("KIND_t", "spinlock_t").replace("KIND", "spin"), &[]);
    assert!(!sandbox.shell(FIX).has(0, &["1 repair, always on"]).out.contains(TAKES));
}

#[test]
fn a_lost_wake_up_is_repaired_and_the_repair_adds_no_deadlock() {
    let sandbox = Sandbox::new();
    sandbox.compile("app.c", STOP, &[]);
    sandbox.shell(FIX).has(0, &["lost-wake-up", TAKES]);
    sandbox.shell("atomfix check ./fixed -- held").has(0, &["no failure found"]);
    sandbox.shell("ATOMFIX_OPTIONS=stats=1 ./fixed held").has(0, &["cycle 1"]);
}

#[test]
fn a_lost_wake_up_is_repaired_where_the_signal_cannot_name_the_mutex() {
    let predicate = "changed.wait(lock, [&] { return answered.load(); });";
    for wait in [predicate, "while (!answered) changed.wait(lock);"] {
        let source = format!(
            "#include <atomic>
            #include <condition_variable>
            #include <mutex>
            #include <thread>
            int main(int count, char **) {{
                for (int round = 0; round < (count > 1 ? 5000 : 1); round++) {{
                    std::mutex mutex;
                    std::condition_variable changed;
                    std::atomic<bool> answered{{false}};
                    std::thread server([&] {{ answered = true; changed.notify_all(); }});
                    {{
                        std::unique_lock<std::mutex> lock(mutex);
                        {wait}
                    }}
                    server.join();
                }}
            }}"
        );
        let sandbox = Sandbox::new();
        sandbox.compile("app.cpp", &source, &[]);
        sandbox.shell("atomfix profile ./app --seed 1 && atomfix harden ./app -o hard").has(0, &["repaired: lost-wake-up"]);
        let checked = sandbox.shell("atomfix check ./hard").has(0, &["no failure found (complete search)"]);
        assert!(!checked.out.contains("only precautions"), "{}", checked.out);
        sandbox.shell("ATOMFIX_OPTIONS=max_overhead=0 ./hard long").has(0, &[]);
    }
}

#[test]
fn fields_of_one_object_share_a_lock_by_object() {
    let sandbox = Sandbox::new();
    sandbox.compile("app.c", RANGE, &[]);
    sandbox.shell(&format!("{FIX} -v")).has(0, &["1 repair, always on", "range.low", "per object", "0 guarded"]);
    assert!(sandbox.read("app.atomfix/plan.toml").contains("record = \"range\""));
}

#[test]
fn a_field_of_a_class_within_a_template_has_its_name() {
    let source = "#include <thread>
template <class T> struct List { struct Node { T first, count; }; static void add(Node *node) { node->count++; } };
int main() { auto *node = new List<long>::Node(); std::thread t(List<long>::add, node); List<long>::add(node); t.join(); }
";
    let sandbox = Sandbox::new();
    sandbox.compile("app.cpp", source, &[]);
    sandbox.shell("atomfix profile ./app --seed 1 --runs 2; atomfix infer ./app").has(0, &["protects List<long>::Node.count"]);
}
