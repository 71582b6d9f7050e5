// Ways in which C++ libraries lock; see idiom.h.
#include "idiom.h"

#ifndef HOST
#include <memory>
#include <mutex>
#include <set>
#include <vector>
using Guard = std::lock_guard<std::mutex>;

// Singletons behind accessors.
static std::mutex &registry_mutex() { static std::mutex mutex; return mutex; }
static std::vector<long> &registry() { static std::vector<long> all; return all; }
void singleton_add() { Guard guard(registry_mutex()); registry().push_back(1); }
void singleton_remove() { FORGOTTEN(Guard guard(registry_mutex());) registry().pop_back(); }
long singleton_size() { Guard guard(registry_mutex()); return registry().size(); }

// A destructor that leaves a global list.
static std::mutex all_mutex;
static std::vector<void *> all;
struct Listed {
    long number = 0;
    Listed() { Guard guard(all_mutex); all.push_back(this); }
    ~Listed() { FORGOTTEN(Guard guard(all_mutex);) all.pop_back(); }
};
void listed_use() { Listed one; }
long listed_size() { Guard guard(all_mutex); return all.size(); }

// A private implementation.
struct Facade {
    struct Body { long total = 0; std::mutex mutex; };
    std::unique_ptr<Body> body{new Body};
    long add() {
        Guard guard(body->mutex);
        long seen = body->total;
        GAP(body->mutex.unlock(); body->mutex.lock();)
        return body->total = seen + 1;
    }
};
void *hidden_new() { return new Facade; }
long hidden_add(void *facade) { return static_cast<Facade *>(facade)->add(); }

// A guard that unlocks halfway.
struct Ledger {
    long total = 0;
    std::recursive_mutex mutex;
    long add() {
        std::unique_lock<std::recursive_mutex> guard(mutex);
        long seen = total;
        GAP(guard.unlock(); guard.lock();)
        return total = seen + 1;
    }
};
void *movable_new() { return new Ledger; }
long movable_add(void *ledger) { return static_cast<Ledger *>(ledger)->add(); }

// A mutex in a smart pointer, and data in the elements of a vector.
struct Histogram {
    std::vector<long> buckets{0, 0};
    std::shared_ptr<std::mutex> mutex = std::make_shared<std::mutex>();
    long up(long n) { Guard guard(*mutex); return buckets[n]++; }
    void down(long n) { FORGOTTEN(Guard guard(*mutex);) buckets[n]--; }
};
void *smart_new() { return new Histogram; }
long smart_up(void *histogram) { return static_cast<Histogram *>(histogram)->up(1); }
void smart_down(void *histogram) { static_cast<Histogram *>(histogram)->down(1); }

// A library's own mutex class with a getter, and data behind an interface.
class Mutex {
    pthread_mutex_t *inner = NEW(pthread_mutex_t);
public:
    void lock() { LOCK(inner); }
    void unlock() { UNLOCK(inner); }
};
struct Sink { virtual long write(long bytes) = 0; };
struct Counting : Sink { long written = 0; long write(long bytes) override { return written += bytes; } };
struct Logger {
    Sink *sink = new Counting;
    Mutex own;
    Mutex &mutex() { return own; }
    long log() { std::lock_guard<Mutex> guard(mutex()); return sink->write(1); }
    void undo() { FORGOTTEN(std::lock_guard<Mutex> guard(mutex());) sink->write(-1); }
};
void *abstract_new() { return new Logger; }
long abstract_log(void *logger) { return static_cast<Logger *>(logger)->log(); }
void abstract_undo(void *logger) { static_cast<Logger *>(logger)->undo(); }

// A reader that makes one call.
struct Names {
    std::set<long> all{0};
    std::mutex mutex;
    void renew() { Guard guard(mutex); all.clear(), all.insert(0); }
    bool has() { FORGOTTEN(Guard guard(mutex);) return all.count(0); }
};
void *lookup_new() { return new Names; }
bool lookup_renewed(void *names) { return static_cast<Names *>(names)->renew(), static_cast<Names *>(names)->has(); }

// No fault: the constructor and the destructor of a template with a qualified argument.
namespace metrics { struct Gauge {}; }
template <class T> struct Family {
    std::vector<T *> members;
    std::mutex mutex;
    Family() { members.reserve(2); }
    ~Family() { members.clear(); }
    void add() { Guard guard(mutex); members.push_back(nullptr); }
    void drop() { Guard guard(mutex); members.pop_back(); }
};
template struct Family<metrics::Gauge>;
#else
void *lookup_new();
bool lookup_renewed(void *);
void singleton_add(), singleton_remove(), listed_use(), *hidden_new(), *movable_new(), *smart_new(), smart_down(void *), *abstract_new(), abstract_undo(void *);
long singleton_size(), listed_size(), hidden_add(void *), movable_add(void *), smart_up(void *), abstract_log(void *);

IDIOM(singleton, 0, (singleton_add(), singleton_remove()), singleton_size() == 0)
IDIOM(listed, 0, listed_use(), listed_size() == 0)
IDIOM(hidden, hidden_new(), hidden_add(object), hidden_add(object) == n + 1)
IDIOM(movable, movable_new(), movable_add(object), movable_add(object) == n + 1)
IDIOM(smart, smart_new(), (smart_up(object), smart_down(object)), smart_up(object) == 0)
IDIOM(abstract, abstract_new(), (abstract_log(object), abstract_undo(object)), abstract_log(object) == 1)
IDIOM(lookup, lookup_new(), CHECK(lookup_renewed(object)), 1)
#endif
