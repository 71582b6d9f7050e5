// Correct uses of the C++ library, and of other ways to synchronize, around relaxed atomics. The argument chooses one.
#include <atomic>
#include <cassert>
#include <cstdlib>
#include <future>
#include <memory>
#include <mutex>
#include <thread>
#include <unistd.h>

constexpr auto relaxed = std::memory_order_relaxed;
static std::atomic<int> x, y;
static int plain;

static void publish() { plain = 1, x.store(1, relaxed); }
static void expect() { assert(x.load(relaxed) == 1 && plain == 1); }

template <class One, class Other> static void both(One one, Other other) {
    std::thread thread(one);
    other();
    thread.join();
}

static void shared_pointer() {
    struct Last { ~Last() { expect(); } };
    auto one = std::make_shared<Last>(), other = one;
    both([&] { publish(), one.reset(); }, [&] { other.reset(); });
}

static void once() {
    static std::once_flag flag;
    auto use = [] { std::call_once(flag, publish), expect(); };
    both(use, use);
}

static void future() {
    std::promise<void> promise;
    auto future = promise.get_future();
    both([&] { publish(), promise.set_value(); }, [&] { future.get(), expect(); });
}

static void local_static() {
    auto use = [] { static int done = (publish(), 1); expect(); };
    both(use, use);
}

static void notify() {
    both([] { publish(), y.store(1, std::memory_order_release), y.notify_one(); }, [] { y.wait(0, std::memory_order_acquire), expect(); });
}

static void spin() {
    both([] { x.store(1, relaxed), y.store(1, relaxed); }, [] { while (!y.load(relaxed)) {} while (!x.load(relaxed)) {} });
}

static void through_pipe() {
    static int ends[2];
    assert(pipe(ends) == 0);
    both([] { x.store(1, relaxed); assert(write(ends[1], "", 1) == 1); }, [] { char byte; assert(read(ends[0], &byte, 1) == 1 && x.load(relaxed)); });
}

static void fence_in_assembly() {
    both([&] { x.store(1, relaxed); asm volatile("mfence" ::: "memory"); if (!y.load(relaxed)) plain++; },
         [&] { y.store(1, relaxed); asm volatile("mfence" ::: "memory"); if (!x.load(relaxed)) plain++; });
    assert(plain <= 1);
}

// Wrong: the store does not release.
static void message() {
    both([] { x.store(1, relaxed); y.store(1, std::memory_order_relaxed); },
         [] { if (y.load(std::memory_order_acquire)) assert(x.load(relaxed)); });
}

int main(int, char **arguments) {
    void (*cases[])() = {shared_pointer, once, future, local_static, notify, spin, through_pipe, fence_in_assembly, message};
    cases[std::atoi(arguments[1])]();
}
