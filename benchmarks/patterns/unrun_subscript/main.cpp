// A reader looks at a map twice. The only writer, `table[2] = 2`, is on a path that the profile does not take.
// Right: both looks agree. Whether a library call writes follows from its code, not from its name.
#include <cassert>
#include <map>
#include <mutex>
#include <thread>

static std::map<int, int> table{{1, 1}};
static bool grow;

#ifdef FIXED
static std::mutex fix;
#define GUARD() std::lock_guard<std::mutex> guard(fix)
#else
#define GUARD() ((void)0)
#endif

static void reader() {
    GUARD();
    if (table.size() == 1)
        assert(table.size() == 1);
}

static void writer() {
    GUARD();
    if (grow)
        table[2] = 2;
}

int main(int argc, char **) {
    grow = argc > 1;
    std::thread a(reader), b(writer);
    a.join();
    b.join();
}
