// A static destructor tells a detached thread to stop, and polls with WAIT until it has. Right: no failure.
#include <atomic>
#include <thread>
#include <unistd.h>

static std::atomic<int> stop, done;

static struct Pool {
    ~Pool() {
        stop = 1;
        while (!done) WAIT;
    }
} pool;

int main() {
    std::thread([] {
        while (!stop) usleep(100);
        done = 1;
    }).detach();
}
