// A `Meter` works only after `open("dial")`, and its unit must outlive it. `update` gives the count to a callback without the lock.
// `Unused` has a member of an undeduced type. `Shredder` is never constructed, so only the sink of `flush` removes a file.
#include <pthread.h>
#include <string.h>
#include <unistd.h>

namespace meters {
struct Unit { int step; };
struct Sink { virtual void write(double) {} };
struct Eraser : Sink { void write(double) override { unlink("victim"); } };
struct Source { virtual void read(float) {} };
struct Shredder : Source { Shredder(); void read(float) override { unlink("victim"); } };
Shredder::Shredder() {}

template <class T> struct Unused { static constexpr auto size = T::size; void use(); };

struct Count {
    int *count = nullptr;
    template <class F> void update(F change, bool for_real = false) {
        if (for_real) change(*count);
    }
};

class Meter : Count {
    pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
    const Unit &unit;
    Sink *sink = new Eraser;
    Source *source = new Source;

  public:
    explicit Meter(const Unit &unit) : unit(unit) {}
    void open(const char *kind) { count = strcmp(kind, "dial") ? nullptr : new int(0); }
    void flush() { sink->write(0); }
    virtual int add() {
        source->read(0);
        pthread_mutex_lock(&mutex);
        int now = *count += unit.step;
        pthread_mutex_unlock(&mutex);
        return now;
    }
    using Count::update;
};
}
