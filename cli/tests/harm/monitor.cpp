// An ordinary C++ program: a mutex, a condition variable, a thread, output, and one lost update.
#include <condition_variable>
#include <cstdio>
#include <mutex>
#include <thread>
static int counted;
static std::mutex mutex;
static std::condition_variable condition;
static bool done;
int main()
{
    std::thread other([] {
        counted = counted + 1;
        std::lock_guard<std::mutex> hold(mutex);
        done = true;
        condition.notify_one();
    });
    counted = counted + 1;
    {
        std::unique_lock<std::mutex> hold(mutex);
        condition.wait(hold, [] { return done; });
    }
    other.join();
    std::printf("%d\n", counted);
    return counted != 2;
}
