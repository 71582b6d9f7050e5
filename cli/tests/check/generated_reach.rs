//! The shapes of libraries that `atomfix api` must find its way into. Each library is a few lines with one bug, which `FIXED` removes.

use crate::check::generated::{api, bugs};
use crate::check::sandbox::Sandbox;

/// `GAP` splits a section, and `next` counts with such a gap.
const COMMON: &str = "#include <errno.h>\n#include <pthread.h>\n#include <stdlib.h>\n#include <string.h>
    static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
    static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;
    #define LOCK pthread_mutex_lock(&mutex)
    #define UNLOCK pthread_mutex_unlock(&mutex)
    #ifdef FIXED\n#define GAP (void)0\n#else\n#define GAP UNLOCK, LOCK\n#endif
    static int next(int *count) { LOCK; int seen = *count; GAP; *count = seen + 1; UNLOCK; return seen; }\n";

fn library(header: &str, source: &str) -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.write("lib.h", header);
    for name in ["lib.c", "lib.cpp"] {
        sandbox.write(name, format!("{COMMON}#include \"lib.h\"\n{source}\n"));
    }
    sandbox
}

fn fails_until_fixed(sandbox: &Sandbox, source: &str, scenarios: u32, report: &[&str]) {
    api(sandbox, scenarios, &format!("lib.h -- {source}")).has(1, report);
    api(sandbox, scenarios, &format!("lib.h -- {source} -DFIXED")).has(0, &["PASS"]);
}

#[test]
fn a_handle_may_be_an_integer_or_point_to_void() {
    for (alias, handle) in [("unsigned long ids", "ids"), ("void *ids", "ids"), ("void ids", "ids *")] {
        let header = format!("typedef {alias};\n#define H {handle}\nvoid ids_new(H *made); int ids_next(H h); void ids_free(H h);");
        let source = "void ids_new(H *made) { *made = (H)calloc(1, 4); }
            int ids_next(H h) { return next((int *)h); }
            void ids_free(H h) { free((void *)h); }";
        api(&library(&header, source), 5, "lib.h -- lib.c").has(1, &["] ids: 1 bug", "ids_next(x) -> 0 | ids_next(x) -> 0"]);
    }
}

#[test]
fn a_library_is_started_and_its_factory_gets_settings_a_parent_a_folder_and_room() {
    let header = "struct heap; struct ids; struct settings { int slots; };
        void lib_start(void);
        int heap_new(struct heap **made, void *allocator);
        struct ids *ids_new(const struct settings *settings, struct heap *heap);
        struct disk *disk_new(const char *folder, long bytes);
        int ids_next(struct ids *ids), disk_next(struct disk *disk);";
    let source = r#"#include <fcntl.h>
        #include <syslog.h>
        static int is_started;
        void lib_start(void) { pthread_mutex_init(&mutex, 0); is_started = 1; }
        int heap_new(struct heap **made, void *allocator) { return !(*made = malloc(1)); }
        struct ids *ids_new(const struct settings *s, struct heap *heap) { return is_started && s->slots && heap ? calloc(1, 4) : 0; }
        struct disk *disk_new(const char *folder, long bytes) { return bytes > 9999 && open(folder, O_DIRECTORY) > 0 ? calloc(1, 4) : 0; }
        int ids_next(struct ids *ids) { if (!ids) syslog(LOG_ERR, "null"); return next((int *)ids); }
        int disk_next(struct disk *disk) { return next((int *)disk); }"#;
    let sandbox = library(header, source);
    api(&sandbox, 3, "lib.h --class ids --class disk -- lib.c").has(1, &["    lib_start()\n", r#"disk_new("a", 1048576)"#]);
    assert_eq!(bugs(&sandbox, "function"), ["ids_next", "disk_next"]);
}

#[test]
fn a_task_that_was_accepted_must_run_and_one_that_was_refused_need_not() {
    let header = "struct pool; struct task { void (*run)(struct task *); };
        struct pool *pool_new(void); int pool_offer(struct pool *p, struct task *t);";
    let source = "struct pool { struct task *task; pthread_t worker; };
        static void *work(void *own) {
            for (struct pool *p = own;;) {
                LOCK;
                while (!p->task) GAP, pthread_cond_wait(&changed, &mutex);
                struct task *task = p->task;
                p->task = 0, UNLOCK, task->run(task);
            }
        }
        struct pool *pool_new(void) { struct pool *p = calloc(1, sizeof *p); pthread_create(&p->worker, 0, work, p); return p; }
        int pool_offer(struct pool *p, struct task *t) {
            LOCK;
            int has_room = !p->task;
            if (has_room) p->task = t, pthread_cond_broadcast(&changed);
            return UNLOCK, has_room;
        }";
    fails_until_fixed(&library(header, source), "lib.c", 100, &["after pool_offer, a callback may never run"]);
}

#[test]
fn a_destructor_may_clear_its_pointer() {
    let header = "struct pump; void pump_new(struct pump **p), pump_free(struct pump **p), pump_poke(struct pump *p);";
    let source = "struct pump { int ends; pthread_t worker; };
        static void *work(void *ends) { LOCK; while (!*(int *)ends) GAP, pthread_cond_wait(&changed, &mutex); UNLOCK; return 0; }
        void pump_new(struct pump **p) { *p = calloc(1, sizeof **p); pthread_create(&(*p)->worker, 0, work, *p); }
        void pump_poke(struct pump *p) { pthread_cond_broadcast(&changed); }
        void pump_free(struct pump **p) { LOCK, (*p)->ends = 1, UNLOCK, pump_poke(*p), pthread_join((*p)->worker, 0), free(*p), *p = 0; }";
    fails_until_fixed(&library(header, source), "lib.c", 20, &["pump_free(x) never returns"]);
}

#[test]
fn a_timeout_may_be_endless() {
    let header = "struct flag; struct flag *flag_new(void); void flag_set(struct flag *f), flag_wait(struct flag *f, int seconds);";
    let source = "struct flag *flag_new(void) { return calloc(1, 4); }
        void flag_set(struct flag *f) { LOCK, *(int *)f = 1, pthread_cond_broadcast(&changed), UNLOCK; }
        void flag_wait(struct flag *f, int seconds) {
            struct timespec end = {time(0) + seconds};
            LOCK;
            if (!*(int *)f) GAP, seconds < 0 ? pthread_cond_wait(&changed, &mutex) : pthread_cond_timedwait(&changed, &mutex, &end);
            UNLOCK;
        }";
    api(&library(header, source), 60, "lib.h -- lib.c").has(1, &["flag_wait(x, -1) never returns"]);
}

#[test]
fn blocks_and_outputs_are_given_back_and_their_addresses_may_come_again() {
    for (take, block, result) in
        [("void *take(struct slab *s)", "void", "return b"), ("void take(struct slab *s, struct block **out)", "struct block", "*out = b")]
    {
        let give = format!("int give(struct slab *s, {block} *given)");
        let source = format!(
            "struct block {{ struct block *next; struct slab *owner; }};
            struct slab {{ struct block *free; int returns; }};
            struct slab *slab_new(void) {{ return calloc(1, sizeof(struct slab)); }}
            {take} {{ LOCK; struct block *b = s->free ?: calloc(1, sizeof *b); s->free = b->next, b->owner = s, UNLOCK; {result}; }}
            {give} {{
                struct block *b = given;
                if (b->owner != s) abort();
                LOCK;
                int seen = s->returns;
                return GAP, b->next = s->free, s->free = b, s->returns = seen + 1, UNLOCK, seen;
            }}"
        );
        let sandbox = library(&format!("struct slab; struct block; struct slab *slab_new(void); {take}; {give};"), &source);
        fails_until_fixed(&sandbox, "lib.c", 200, &["give is not atomic with respect to give"]);
    }
}

#[test]
fn strings_differ_in_length_and_structures_have_contents() {
    let header = "struct tag; struct key { int size; char *data; }; struct tag *tag_new(void);
        void tag_set(struct tag *t, const char *name); const char *tag_name(struct tag *t); int tag_count(struct tag *t, struct key *k);";
    let source = "struct tag { int length, count; char name[32]; };
        struct tag *tag_new(void) { return calloc(1, sizeof(struct tag)); }
        void tag_set(struct tag *t, const char *name) { LOCK, t->length = strlen(name), GAP, strcpy(t->name, name), UNLOCK; }
        const char *tag_name(struct tag *t) { LOCK; char *copy = strndup(t->name, t->length); return UNLOCK, copy; }
        int tag_count(struct tag *t, struct key *k) { return k->size && *k->data ? next(&t->count) : 0; }";
    fails_until_fixed(&library(header, source), "lib.c", 300, &["tag_set is not atomic", "tag_count is not atomic"]);
}

#[test]
fn a_state_that_needs_several_steps_is_reached_by_varying_what_got_further() {
    let header = "struct safe; struct safe *safe_new(void); int safe_turn(struct safe *s, int to);";
    let turns: String =
        (0..).zip([2, 0, 1, 1, 2, 0, 0]).map(|(at, to)| format!("case {at}: if (to == {to}) s->at++; else s->at = -1; break;\n")).collect();
    let source = format!(
        "struct safe {{ int at, count; }};
        struct safe *safe_new(void) {{ return calloc(1, sizeof(struct safe)); }}
        int safe_turn(struct safe *s, int to) {{ LOCK; switch (s->at) {{ {turns} case 7: return UNLOCK, next(&s->count); }} return UNLOCK; }}"
    );
    api(&library(header, &source), 5000, "lib.h -- lib.c").has(1, &["safe_turn is not atomic"]);
}

#[test]
fn methods_of_returned_objects_are_called_if_they_synchronize() {
    let header =
        "class Ticket { int *count; public: Ticket(int *count) : count(count) {} int redeem(); int scribble() { return ++*count; } };
        struct Booth { virtual Ticket sell() = 0; };
        Booth *new_booth();";
    let source = "int Ticket::redeem() { return next(count); }
        struct Own : Booth { int count = 0; Ticket sell() override { return &count; } };
        Booth *new_booth() { return new Own; }";
    fails_until_fixed(&library(header, source), "lib.cpp", 40, &["Ticket::redeem is not atomic", "h1.redeem() -> 0"]);
}

#[test]
fn an_object_may_be_a_mock_come_by_value_or_keep_a_reference() {
    let header = "struct Base { int count = 0; virtual void run() = 0; int up(); };
        class Value { int count = 0; Value(char **) {} public: static Value make() { return Value(0); } int up(); };
        struct Parent { int *count = new int(); ~Parent() { delete count; } };
        struct Child { Parent &parent; Child(Parent &parent) : parent(parent) {} int up(); void unlock(); static int id(); };";
    let source = "int Base::up() { return next(&count); } int Value::up() { return next(&count); }
        int Child::up() { return next(parent.count); } void Child::unlock() { UNLOCK; } int Child::id() { static int n; return next(&n); }";
    let sandbox = library(header, source);
    api(&sandbox, 10, "lib.h -j 2 --class Base --class Value --class Child -- lib.cpp").has(1, &["unlock: its caller must hold a lock"]);
    let mut functions = bugs(&sandbox, "function");
    functions.sort();
    assert_eq!(functions, ["Base::up", "Child::id", "Child::up", "Value::up"]);
}

#[test]
fn a_build_directory_has_headers_that_no_unit_includes_and_functions_that_it_hides() {
    let header = "struct ids; ids *ids_new(); int ids_next(ids *); void ids_reset(ids *);";
    let source = "ids *ids_new() { return (ids *)new int(); } int ids_next(ids *i) { return next((int *)i); } void ids_reset(ids *) {}";
    let sandbox = library(header, source);
    sandbox.write("apart.h", "#include <atomic>\nclass Apart { std::atomic<int> n{0}; public: int up() { return n = n + 1; } };");
    sandbox.write("exports", "{ local: *ids_reset*; };");
    sandbox.shell("mkdir build; atomfix c++ -g -shared -fPIC lib.cpp -Wl,--version-script=exports -o build/libids.so").has(0, &[]);
    api(&sandbox, 5, "build").has(1, &["ids_next is not atomic", "Apart::up is not atomic", "ids_reset: its library does not export it"]);
}

#[test]
fn a_constructor_is_no_suspect_and_fields_of_a_nameless_structure_have_names() {
    let header = "#include <pthread.h>\ntypedef struct { pthread_mutex_t *lock; int count; } Ids, *PIds;
        extern void *(*allocate)(size_t, size_t); PIds ids_new(void); void ids_up(PIds), ids_down(PIds), ids_clear(PIds);";
    let source = "static PIds last; void *(*allocate)(size_t, size_t) = calloc;
        PIds ids_new(void) { last = allocate(1, 16); last->lock = allocate(1, 64); last->count = 1; return last; }
        void ids_up(PIds i) { pthread_mutex_lock(i->lock); i->count++; pthread_mutex_unlock(i->lock); }
        void ids_down(PIds i) { pthread_mutex_lock(i->lock); i->count--; pthread_mutex_unlock(i->lock); }
        void ids_clear(PIds i) { i->count = 0; }";
    let said = api(&library(header, source), 6, "lib.h --coverage -- lib.c").has(0, &["ids_clear uses Ids::count without Ids::lock"]);
    assert!(!said.out.contains("ids_new uses"), "{}", said.out);
}

#[test]
fn a_test_framework_has_no_suspects_and_no_types_to_test() {
    let class = "#include <atomic>\nclass NAME { std::atomic<int> n{0}; public: int up() { return n = n + 1; } };\n";
    let sandbox = library(&class.replace("NAME", "Own"), "#include \"frame.h\"");
    sandbox.write("frame.h", class.replace("NAME", "Reporter") + "int main() { return (new Reporter)->up() - (new Own)->up(); }");
    sandbox.shell("mkdir build; atomfix c++ -g lib.cpp -o build/test").has(0, &[]);
    let said = api(&sandbox, 2, "build --coverage").has(1, &["Own::up loads and then stores"]);
    assert!(!said.out.contains("Reporter"), "{}", said.out);
}

#[test]
fn a_private_key_a_store_of_progress_and_a_local_static_give_no_report_whatever_the_name_and_the_dialect() {
    let header = "#include <atomic>
        class NAME {
            struct Key {};
            std::atomic<int> progress{0};
            __int64 count = 0, step = 0;
          public:
            NAME() {}
            NAME(Key) : step(1) {}
            int read() { progress = 1; return count++; }
            int skip() { return step ? progress++ + progress : 0; }
            static int serial() { static int *last = new int(); return ++*last; }
        };";
    let sandbox = library(&header.replace("NAME", &"Long".repeat(70)), "");
    sandbox.shell("mkdir build; atomfix c++ -g -fms-extensions -shared -fPIC lib.cpp -o build/liblong.so").has(0, &[]);
    api(&sandbox, 20, "build").has(0, &["(--class reports them): read", "serial: it has no object, and uses no lock"]);
}

#[test]
fn an_object_that_was_told_not_to_lock_gets_no_report() {
    let header = "struct ids; struct ids *ids_new(int locks); int ids_next(struct ids *ids), ids_last(struct ids *ids);";
    let source = "struct ids { int locks, count, calls; };
        struct ids *ids_new(int locks) { struct ids *ids = calloc(1, sizeof *ids); return ids->locks = locks, ids; }
        int ids_last(struct ids *ids) { LOCK; ids->calls++; return UNLOCK; }
        int ids_next(struct ids *ids) { ids->calls++; if (ids->locks) LOCK; int id = ids->count++; if (ids->locks) UNLOCK; return id; }";
    let sandbox = library(header, source);
    sandbox.shell("mkdir build; atomfix cc -g -shared -fPIC lib.c -o build/libids.so").has(0, &[]);
    api(&sandbox, 200, "build").has(0, &["(--class reports them): ids_"]);
}
