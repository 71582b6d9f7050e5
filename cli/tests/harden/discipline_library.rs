//! Missing locks in C++ libraries whose test has no threads.

use super::discipline::suspects;
use crate::check::sandbox::Sandbox;

/// What `harden` says of a C++ library that a host without threads has profiled. The host's `load` then runs `operation` in two threads.
fn hardened_library(library: &str, setup: &str) -> (Sandbox, String) {
    let host = "#include <pthread.h>
        void set_up(), operation(long round);
        bool is_right(long operations);
        static long rounds;
        static void *work(void *unused) { for (long round = 0; round < rounds; round++) operation(round); return unused; }
        int main(int count, char **) {
            rounds = count == 1 ? 3 : 200000;
            set_up();
            if (count == 1) return work(0), !is_right(rounds);
            pthread_t other;
            pthread_create(&other, 0, work, 0), work(0), pthread_join(other, 0);
            return !is_right(2 * rounds);
        }";
    hardened_for(&format!("#include <cstdlib>\n#include <mutex>\n#include <vector>\n{library}\nvoid set_up() {{ {setup} }}"), host)
}

/// The same for any host.
fn hardened_for(library: &str, host: &str) -> (Sandbox, String) {
    let sandbox = Sandbox::new();
    sandbox.write("part.cpp", library);
    sandbox.write("host.cpp", host);
    let build = "atomfix c++ -g -O1 -shared -fPIC part.cpp -o libpart.so && c++ -pthread host.cpp -L. -lpart -o host && mkdir hard";
    let harden = "LD_LIBRARY_PATH=. atomfix profile libpart.so --no-experiments -- ./host &&
        atomfix harden libpart.so --no-experiments -v -o hard/libpart.so";
    let said = sandbox.shell(&format!("{build} && {harden}")).has(0, &[]);
    (sandbox, said.out)
}

/// The callers of the constructor hold the mutex of another node, or none. Neither says anything about `children`.
#[test]
fn the_callers_of_a_constructor_do_not_lack_the_mutex_of_its_fields() {
    let library = "struct Node {
            std::mutex mutex;
            std::vector<long> children;
            Node() { children.reserve(1); }
            void add() { std::lock_guard<std::mutex> guard(mutex); children.push_back(1); }
            void remove() { children.pop_back(); }
            void copy() { std::lock_guard<std::mutex> guard(mutex); delete new Node; }
        } *root;
        void one() { delete new Node; }
        void two() { delete new Node; }
        void three() { delete new Node; }
        void operation(long) { root->add(), root->remove(); }
        bool is_right(long) { return root->children.empty(); }";
    let (sandbox, summary) = hardened_library(library, "root = new Node; root->copy(), one(), two(), three();");
    assert!(summary.contains("Node.children, which is locked elsewhere, by taking the program's mutex"), "{summary}");
    sandbox.shell("ATOMFIX_OPTIONS=max_overhead=none LD_LIBRARY_PATH=hard ./host load").has(0, &[]);
}

#[test]
fn two_functions_that_lack_a_mutex_which_as_many_hold_both_take_it() {
    let library = "struct Span {
            std::mutex mutex;
            long from = 0, to = 0;
            void right() { std::lock_guard<std::mutex> guard(mutex); from += 3, to += 3; }
            long start() { std::lock_guard<std::mutex> guard(mutex); return from + to; }
            void left() { from--, to--; }
            void back() { to--, from--; }
        } *span;
        void operation(long) { span->right(), span->left(), span->back(); }
        bool is_right(long operations) { return span->start() == 2 * operations; }";
    let (sandbox, summary) = hardened_library(library, "span = new Span;");
    assert!(suspects(&summary) == 2 && summary.contains("Span::left") && summary.contains("Span::back"), "{summary}");
    sandbox.shell("ATOMFIX_OPTIONS=max_overhead=none LD_LIBRARY_PATH=hard ./host load").has(0, &[]);
}

/// `undo` cannot name the mutex. A field that the holder only sets belongs to the message's sender.
#[test]
fn an_update_is_excluded_from_those_under_a_mutex_that_its_object_points_to() {
    let library = "struct Pool { long workers; std::mutex mutex; };
        struct Queue { Pool *pool; long waiting, done; } *queue;
        struct Message { Pool *pool; long length, parts; };
        void pass(Queue *queue) { std::lock_guard<std::mutex> guard(queue->pool->mutex); queue->waiting--, queue->done++; }
        void undo(Queue *queue) { queue->waiting++, queue->done--; }
        void finish(Message *message) { std::lock_guard<std::mutex> guard(message->pool->mutex); message->length = message->parts = 0; }
        void grow(Message *message) { message->length++, message->parts++; }
        void operation(long round) {
            Message own = {queue->pool};
            grow(&own), finish(&own), pass(queue), undo(queue);
        }
        bool is_right(long operations) { return queue->waiting == 0 && queue->done == 0; }";
    let (sandbox, summary) = hardened_library(library, "queue = new Queue{new Pool};");
    assert!(
        suspects(&summary) == 1 && summary.contains("(undo)") && summary.contains("(is_right)") && !summary.contains("(grow)"),
        "{summary}"
    );
    sandbox.shell("ATOMFIX_OPTIONS=max_overhead=none LD_LIBRARY_PATH=hard ./host load").has(0, &[]);
}

#[test]
fn a_reader_keeps_the_mutex_while_it_iterates() {
    let library = "struct List {
            std::mutex mutex;
            std::vector<long> items = {1, 1};
            void renew() { std::lock_guard<std::mutex> guard(mutex); for (long &item : items) item = 0; items = std::vector<long>(2, 1); }
            long sum() { long sum = 0; for (long item : items) sum += item; return sum; }
        } *list;
        void operation(long) { list->renew(); if (list->sum() != 2) abort(); }
        bool is_right(long) { return true; }";
    let (sandbox, summary) = hardened_library(library, "list = new List;");
    assert!(summary.contains("List.items, which is locked elsewhere, by taking the program's mutex"), "{summary}");
    sandbox.shell("ATOMFIX_OPTIONS=max_overhead=none LD_LIBRARY_PATH=hard ./host load").has(0, &[]);
}

/// In a `Wide`, the mutex is not where it is in a `Counter`.
#[test]
fn a_mutex_in_a_virtual_base_is_not_taken_at_a_fixed_offset() {
    let library = "struct Shared { std::mutex mutex; long users; virtual ~Shared() {} };
        struct Counter : virtual Shared {
            long value = 0, changes = 0;
            virtual void count() { changes++; }
            void up() { std::lock_guard<std::mutex> guard(mutex); value++, count(), users = 1; }
            void down() { value--, changes++; }
        } *counter;
        struct Wide : Counter { long more[16] = {}; };
        void operation(long) { counter->up(), counter->down(); }
        bool is_right(long operations) { return counter->changes == 2 * operations; }";
    let (sandbox, summary) = hardened_library(library, "counter = new Wide;");
    assert!(summary.contains("which is locked elsewhere;"), "{summary}");
    sandbox.shell("ATOMFIX_OPTIONS=max_overhead=none LD_LIBRARY_PATH=hard ./host load").has(0, &[]);
}

#[test]
fn a_container_behind_a_pointer_gets_the_mutex_of_its_other_users() {
    for pointer in ["std::vector<long> *", "std::unique_ptr<std::vector<long>> "] {
        let library = "#include <memory>
            struct Stack {
                std::mutex mutex;
                POINTER items{new std::vector<long>};
                void push() { std::lock_guard<std::mutex> guard(mutex); items->push_back(1); }
                void pop() { items->pop_back(); }
            } *stack;
            void operation(long) { stack->push(), stack->pop(); }
            bool is_right(long) { return stack->items->empty(); }";
        let (sandbox, summary) = hardened_library(&library.replace("POINTER", pointer), "stack = new Stack;");
        assert!(summary.contains("Stack.items, which is locked elsewhere"), "{summary}");
        sandbox.shell("ATOMFIX_OPTIONS=max_overhead=none LD_LIBRARY_PATH=hard ./host load").has(0, &[]);
    }
}

#[test]
fn a_lock_in_place_of_a_global_rwlock_covers_the_whole_sections_of_its_readers() {
    let library = "#include <thread>
        struct Lock { pthread_rwlock_t inner; volatile bool is_on; };
        static Lock lock = {PTHREAD_RWLOCK_INITIALIZER, true};
        template <int (*take)(pthread_rwlock_t *)> struct Guard {
            Lock *held;
            static void enter(Lock *lock) { if (lock->is_on && take(&lock->inner)) abort(); }
            static void leave(Lock *lock) { if (lock->is_on && pthread_rwlock_unlock(&lock->inner)) abort(); }
            Guard(Lock *lock) : held(lock) { enter(held); }
            ~Guard() { leave(held); }
        };
        static std::vector<void (*)()> *listeners;
        static void listen() { for (volatile int n = 0; n < 20; n = n + 1) {} }
        void add() { Guard<pthread_rwlock_wrlock> guard(&lock); listeners->push_back(listen); }
        void remove() { listeners->back() = nullptr; listeners->pop_back(); }
        void notify() { Guard<pthread_rwlock_rdlock> guard(&lock); for (auto listener : *listeners) listener(); }
        void operation(long) { add(), notify(), remove(); }
        bool is_right(long) { return listeners->empty(); }";
    let (sandbox, summary) = hardened_library(library, "listeners = new std::vector<void (*)()>; std::thread(listen).join();");
    assert!(summary.contains("listeners, which is locked elsewhere;"), "{summary}");
    sandbox.shell("ATOMFIX_OPTIONS=max_overhead=none LD_LIBRARY_PATH=hard ./host load").has(0, &[]);
}

#[test]
fn a_helper_of_a_function_that_locks_two_objects_by_address_lacks_no_mutex() {
    let library = "struct Box { pthread_mutex_t *lock = new pthread_mutex_t{}; long items = 0; } *left, *right;
        static void shift(Box *from, Box *to) { from->items--; to->items++; }
        void move(Box *from, Box *to) {
            pthread_mutex_t *first = from->lock, *second = to->lock;
            if (first > second) { pthread_mutex_t *other = first; first = second; second = other; }
            pthread_mutex_lock(first), pthread_mutex_lock(second);
            shift(from, to);
            pthread_mutex_unlock(second), pthread_mutex_unlock(first);
        }
        void put(Box *box) { pthread_mutex_lock(box->lock); box->items++; pthread_mutex_unlock(box->lock); }
        long count(Box *box) { pthread_mutex_lock(box->lock); long items = box->items; pthread_mutex_unlock(box->lock); return items; }
        void take(Box *box) { box->items--; }
        void operation(long) { put(left), move(left, right), take(right); }
        bool is_right(long) { return count(left) == 0 && count(right) == 0; }";
    let (sandbox, summary) = hardened_library(library, "left = new Box, right = new Box;");
    assert!(suspects(&summary) == 1 && summary.contains("(take)") && !summary.contains("(shift)"), "{summary}");
    sandbox.shell("ATOMFIX_OPTIONS=max_overhead=none LD_LIBRARY_PATH=hard ./host load").has(0, &[]);
}

/// Neither `close` nor `expire` can name the mutex, and `flush` only seems to call `drop` with it.
#[test]
fn an_update_that_several_callers_reach_without_its_mutex_takes_it_itself() {
    let library = "struct Registry {
            std::mutex mutex;
            long entries = 0;
            void add() { std::lock_guard<std::mutex> hold(mutex); entries++; }
            long size() { std::lock_guard<std::mutex> hold(mutex); return entries; }
            void drop() { entries--; }
            void flush();
        } *registry;
        void dispatch(bool drops) { if (drops) registry->drop(); }
        void Registry::flush() { std::lock_guard<std::mutex> hold(mutex); dispatch(false); }
        void close() { dispatch(true); }
        void expire() { dispatch(true); }
        void operation(long round) { registry->add(), registry->flush(), round % 2 ? close() : expire(); }
        bool is_right(long) { return registry->size() == 0; }";
    let (sandbox, summary) = hardened_library(library, "registry = new Registry;");
    assert!(summary.contains("by taking the program's mutex") && summary.contains("(Registry::drop)"), "{summary}");
    sandbox.shell("ATOMFIX_OPTIONS=max_overhead=none LD_LIBRARY_PATH=hard ./host load").has(0, &[]);
}

/// `take` waits for `journal` with the injected lock. Only the load calls `put` under `journal`.
#[test]
fn a_lock_comes_before_a_mutex_under_which_no_run_has_taken_it() {
    let library = "std::mutex journal;
        struct Stock { pthread_rwlock_t lock = PTHREAD_RWLOCK_INITIALIZER; long items = 0; } *stock;
        void note() { std::lock_guard<std::mutex> hold(journal); }
        void put(Stock *stock) { pthread_rwlock_wrlock(&stock->lock); stock->items++; pthread_rwlock_unlock(&stock->lock); }
        long count(Stock *stock) {
            pthread_rwlock_rdlock(&stock->lock);
            long items = stock->items;
            pthread_rwlock_unlock(&stock->lock);
            return items;
        }
        void put_and_note() { std::lock_guard<std::mutex> hold(journal); put(stock); }
        void take(Stock *stock) { long items = stock->items; note(); stock->items = items - 1; }
        void operation(long round) { round < 10 ? put(stock) : put_and_note(), take(stock); }
        bool is_right(long) { return count(stock) == 0; }";
    let (sandbox, summary) = hardened_library(library, "stock = new Stock;");
    assert!(summary.contains("(take)") && summary.contains("0 guarded"), "{summary}");
    sandbox.shell("ATOMFIX_OPTIONS=max_overhead=none LD_LIBRARY_PATH=hard ./host load").has(0, &[]);
}

#[test]
fn a_lookup_and_its_insert_stay_together_across_the_librarys_own_factory() {
    let library = "struct Factory { virtual long *make() { return new long(0); } } *factory;
        struct Table {
            std::mutex mutex;
            long *last = nullptr, live = 0;
            void get() { if (!last) { long *made = factory->make(); last = made, live++; } }
            void drop() { std::lock_guard<std::mutex> guard(mutex); if (last) delete last, last = nullptr, live--; }
        } *table;
        void operation(long) { table->get(), table->drop(); }
        bool is_right(long) { return table->live == 0; }";
    let (sandbox, summary) = hardened_library(library, "factory = new Factory, table = new Table;");
    assert!(suspects(&summary) == 1 && summary.contains("Table::get"), "{summary}");
    sandbox.shell("ATOMFIX_OPTIONS=max_overhead=none LD_LIBRARY_PATH=hard ./host load").has(0, &[]);
}

#[test]
fn a_walk_keeps_its_lock_over_the_callbacks_in_it() {
    let library = "long (*weigh)(long) = labs;
        long spread(const std::vector<long> &all) { long sum = 0; for (long one : all) sum = weigh(one) - sum; return sum; }
        struct Row {
            std::mutex mutex;
            std::vector<long> cells = std::vector<long>(8);
            void fill(long value) { std::lock_guard<std::mutex> guard(mutex); cells.assign(8, value); }
            long check() { WALK }
        } *row;
        void operation(long round) { row->fill(round); if (row->check()) abort(); }
        bool is_right(long) { return true; }";
    for walk in ["long sum = 0; for (long one : cells) sum = weigh(one) - sum; return sum;", "return spread(cells);"] {
        let (sandbox, summary) = hardened_library(&library.replace("WALK", walk), "row = new Row;");
        assert!(summary.contains("Row.cells, which is locked elsewhere"), "{summary}");
        sandbox.shell("ATOMFIX_OPTIONS=max_overhead=none LD_LIBRARY_PATH=hard ./host load").has(0, &[]);
    }
}

/// The host's callback waits, under the library's read lock, for a thread that calls the function at fault.
#[test]
fn a_lock_in_place_of_a_global_one_ends_before_a_callback_that_was_seen_to_wait() {
    let library = "#include <pthread.h>
        static pthread_rwlock_t lock = PTHREAD_RWLOCK_INITIALIZER;
        static long listeners, changes;
        void add(void) { pthread_rwlock_wrlock(&lock); listeners++, changes++; pthread_rwlock_unlock(&lock); }
        void drop(void) { listeners--, changes++; }
        void notify(void (*listener)(long)) { pthread_rwlock_rdlock(&lock); listener(listeners); pthread_rwlock_unlock(&lock); }";
    let host = "#include <pthread.h>
        #include <semaphore.h>
        void add(void), drop(void), notify(void (*)(long));
        static sem_t asked;
        static pthread_t other;
        static void *drops(void *unused) { return sem_wait(&asked), drop(), unused; }
        static void listen(long count) { sem_post(&asked), pthread_join(other, 0); }
        int main(void) { sem_init(&asked, 0, 0), pthread_create(&other, 0, drops, 0), add(), drop(), add(), notify(listen); }";
    let sandbox = Sandbox::new();
    sandbox.write("part.c", library);
    sandbox.write("host.c", host);
    let build = "atomfix cc -g -O1 -shared -fPIC part.c -o libpart.so && cc -pthread host.c -L. -lpart -o host && mkdir hard";
    let harden = "LD_LIBRARY_PATH=. atomfix profile libpart.so --no-experiments -- ./host &&
        atomfix harden libpart.so --no-experiments -v -o hard/libpart.so";
    sandbox.shell(&format!("{build} && {harden}")).has(0, &["which is locked elsewhere", "(drop)"]);
    let said = sandbox.shell("ATOMFIX_OPTIONS=stats=1:max_overhead=none LD_LIBRARY_PATH=hard ./host").has(0, &["atomfix"]);
    assert!(!said.err.contains("timeout") && !said.err.contains("blocked"), "{}", said.err);
}

/// The library is correct: nothing is added during `finish`. Each callback waits for a thread that locks the mutex.
#[test]
fn a_precaution_around_a_walk_gives_way_if_a_callback_waits_for_a_holder_of_the_mutex() {
    let library = "#include <mutex>
        #include <vector>
        struct Hub { std::mutex mutex; std::vector<void (*)()> listeners; } *hub = new Hub;
        void add(void (*listener)()) { std::lock_guard<std::mutex> guard(hub->mutex); hub->listeners.push_back(listener); }
        long count() { std::lock_guard<std::mutex> guard(hub->mutex); return hub->listeners.size(); }
        void finish() { for (auto listener : hub->listeners) listener(); }";
    let host = "#include <thread>
        void add(void (*)()), finish();
        long count();
        int main(int words, char **) {
            for (int n = 0; n < 100; n++) words == 1 ? add([] {}) : add([] { std::thread(count).join(); });
            finish(), finish();
        }";
    let (sandbox, summary) = hardened_for(library, host);
    assert!(suspects(&summary) == 1 && summary.contains("(finish)"), "{summary}");
    let said = sandbox.shell("ATOMFIX_OPTIONS=stats=1 LD_LIBRARY_PATH=hard ./host load").has(0, &["pauses="]);
    assert!(!said.err.contains("pauses=0") && !said.err.contains("promoted"), "{}", said.err);
}

#[test]
fn an_inversion_of_two_members_that_guards_lock_is_named() {
    let library = "struct Board {
            std::mutex marks_lock, tiles_lock;
            long marks = 0, tiles = 0;
            void mark() { std::lock_guard<std::mutex> hold(marks_lock); marks++; }
            void redraw() { std::lock_guard<std::mutex> ORDER; tiles = marks; }
            void wipe() { std::lock_guard<std::mutex> hold(tiles_lock); mark(); tiles = 0; }
        } *board;
        void operation(long) { board->redraw(), board->wipe(); }
        bool is_right(long) { return true; }";
    for (order, notes) in [("outer(marks_lock), inner(tiles_lock)", 1), ("outer(tiles_lock), inner(marks_lock)", 0)] {
        let (_, summary) = hardened_library(&library.replace("ORDER", order), "board = new Board;");
        assert_eq!(summary.matches("possible deadlock").count(), notes, "{summary}");
        assert!(summary.contains("no test runs this concurrently"), "{summary}");
    }
}

#[test]
fn a_function_that_only_the_constructor_has_run_takes_the_mutex_for_its_other_caller() {
    let library = "struct Range {
            std::mutex mutex;
            long from, to;
            Range() { clear(); }
            void clear() { from = 0; to = 0; }
            void move() { std::lock_guard<std::mutex> guard(mutex); from++, to++; }
            bool is_empty() { std::lock_guard<std::mutex> guard(mutex); return from == to; }
        } *range;
        void operation(long round) { if (round % 4 == 3) range->clear(); else range->move(); if (!range->is_empty()) abort(); }
        bool is_right(long) { return true; }";
    let (sandbox, summary) = hardened_library(library, "range = new Range;");
    assert!(suspects(&summary) == 1 && summary.contains("(Range::clear)"), "{summary}");
    sandbox.shell("ATOMFIX_OPTIONS=max_overhead=none LD_LIBRARY_PATH=hard ./host load").has(0, &[]);
}

#[test]
fn a_mutex_that_an_object_points_to_guards_what_the_callees_of_its_holder_update() {
    let library = "struct Lock { long kind; std::mutex mutex; };
        struct Channel { Lock *lock; long sent, answered; } *channel;
        static void count(Channel *channel) { channel->sent++, channel->answered++; }
        void send(Channel *channel) { std::lock_guard<std::mutex> guard(channel->lock->mutex); count(channel); }
        long pending(Channel *channel) { return channel->sent - channel->answered; }
        void operation(long) { send(channel); if (pending(channel) != 0) abort(); }
        bool is_right(long) { return true; }";
    let (sandbox, summary) = hardened_library(library, "channel = new Channel{new Lock};");
    assert!(suspects(&summary) == 1 && summary.contains("(pending)"), "{summary}");
    sandbox.shell("ATOMFIX_OPTIONS=max_overhead=none LD_LIBRARY_PATH=hard ./host load").has(0, &[]);
}

/// No test calls any of the three, and only the container's own code accesses its memory.
#[test]
fn a_lookup_in_a_global_container_shares_the_lock_of_its_updates_and_a_race_promotes_that() {
    let library = "#include <map>
        static std::map<int, int> names;
        int release = 1;
        int version() { return release; }
        void add(int key) { names[key] = key; }
        void drop(int key) { names.erase(key); }
        int find(int key) { auto found = names.find(key); return found == names.end() ? -1 : found->second; }";
    let host = "#include <cstdlib>
        #include <sys/stat.h>
        #include <thread>
        int version(), find(int);
        void add(int), drop(int);
        static bool is_logged() { struct stat log; return stat(\"log\", &log) == 0 && log.st_size > 0; }
        static void work(int key) { while (!is_logged()) for (int n = 0; n < 1000; n++) { add(key); if (find(key) != key) abort(); drop(key); } }
        int main(int words, char **) {
            if (words == 1) return version() != 1;
            std::thread other(work, 1);
            work(2), other.join();
        }";
    let (sandbox, summary) = hardened_for(library, host);
    assert!(summary.contains("names, which has no mutex") && summary.contains("(find)"), "{summary}");
    sandbox
        .shell("ATOMFIX_OPTIONS=log=log:max_overhead=none LD_LIBRARY_PATH=hard timeout 60 ./host load && cat log")
        .has(0, &[" collision "]);
}

/// No test calls `operation`. The load ends at the first line of the log, or after so many rounds.
fn with_libc_state(library: &str, rounds: &str) -> (String, String) {
    let host = format!(
        "#include <cstdlib>
        #include <sys/stat.h>
        #include <thread>
        int version(), operation(int);
        static bool is_logged() {{ struct stat log; return stat(\"log\", &log) == 0 && log.st_size > 0; }}
        static void work(int key) {{ for (long n = 0; n < {rounds} && (n % 999 || !is_logged()); n++) if (operation(key) != key) abort(); }}
        int main(int words, char **) {{
            if (words == 1) return version() != 1;
            std::thread other(work, 1);
            work(2), other.join();
        }}"
    );
    let (sandbox, summary) = hardened_for(&format!("{library}\nint release = 1;\nint version() {{ return release; }}"), &host);
    let load = "touch log; ATOMFIX_OPTIONS=log=log:max_overhead=none LD_LIBRARY_PATH=hard timeout 60 ./host load && cat log";
    (summary, sandbox.shell(load).has(0, &[]).out)
}

#[test]
fn a_static_buffer_of_libc_is_locked_up_to_its_last_use_in_a_caller() {
    let library = "#include <ctime>
        __attribute__((noinline)) static tm *calendar(time_t at) { return gmtime(&at); }
        __attribute__((noinline)) int second_of(const tm *time) { return time->tm_sec; }
        int operation(int key) { return second_of(calendar(key)); }";
    let (summary, log) = with_libc_state(library, "1L << 60");
    assert!(summary.contains("the static data of gmtime") && summary.contains("(operation)"), "{summary}");
    assert!(log.contains(" collision "), "{log}");
}

#[test]
fn the_position_of_strtok_is_locked_over_its_loop() {
    let library = r#"#include <cstring>
        int operation(int key) {
            char text[8];
            int words = 0;
            strcpy(text, key == 1 ? "a" : "a b");
            for (char *word = strtok(text, " "); word; word = strtok(nullptr, " ")) words++;
            return words;
        }"#;
    let (summary, log) = with_libc_state(library, "1L << 60");
    assert!(summary.contains("the static data of strtok") && log.contains(" collision "), "{summary}{log}");
}

/// glibc has one buffer of `inet_ntoa` for each thread.
#[test]
fn a_thread_local_buffer_of_libc_gets_no_lock() {
    let library = "#include <arpa/inet.h>\nint operation(int key) { return inet_ntoa({(in_addr_t)key})[0] - '0'; }";
    let (summary, log) = with_libc_state(library, "500000");
    assert!(!summary.contains("the static data of inet_ntoa") && !log.contains(" collision "), "{summary}{log}");
}
