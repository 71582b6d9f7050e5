// Sessions in a table under a reader/writer lock; each has its own mutex. A quota is checked and charged in two critical sections.
// `session_table N` serves N requests in each of two threads.
// Right: profiled with a test-sized N and run with a large one, no quota is overdrawn, and the cost is that of one critical section (-DFIXED).
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <mutex>
#include <shared_mutex>
#include <string>
#include <thread>
#include <unordered_map>

class Session {
public:
    int quota() {
        std::lock_guard<std::mutex> hold(mutex_);
        return quota_;
    }

    void charge() {
        std::lock_guard<std::mutex> hold(mutex_);
        overdrawn_ += --quota_ < 0;
    }

    bool try_charge() {
        std::lock_guard<std::mutex> hold(mutex_);
        return quota_ > 0 && quota_--;
    }

    void refill() {
        std::lock_guard<std::mutex> hold(mutex_);
        quota_ = 3;
    }

    long overdrawn() const { return overdrawn_; }

private:
    std::mutex mutex_;
    int quota_ = 3;
    long overdrawn_ = 0;
};

static std::shared_mutex table_mutex;
static std::unordered_map<std::string, std::shared_ptr<Session>> table;

static std::shared_ptr<Session> session_of(const std::string &user) {
    {
        std::shared_lock<std::shared_mutex> hold(table_mutex);
        if (auto found = table.find(user); found != table.end())
            return found->second;
    }
    std::unique_lock<std::shared_mutex> hold(table_mutex);
    return table.try_emplace(user, std::make_shared<Session>()).first->second;
}

static bool admit(Session &session) {
#ifdef FIXED
    return session.try_charge();
#else
    if (session.quota() <= 0)
        return false;
    session.charge();
    return true;
#endif
}

static void serve(unsigned state, long requests, unsigned users) {
    for (long i = 0; i < requests; i++) {
        state = state * 1664525 + 1013904223;
        auto session = session_of("user-" + std::to_string((state >> 8) % users));
        if (!admit(*session))
            session->refill();
        for (int round = 0; round < 100; round++)
            state = (state ^ state >> 15) * 2654435761u + 1;
    }
}

int main(int, char **argv) {
    const long requests = std::atol(argv[1]);
    const unsigned users = requests < 1000 ? 4 : 200;
    std::thread first(serve, 1, requests, users), second(serve, 2, requests, users);
    first.join();
    second.join();
    long overdrawn = 0;
    for (auto &[user, session] : table)
        overdrawn += session->overdrawn();
    if (overdrawn)
        std::printf("overdrawn %ld times\n", overdrawn);
    return overdrawn != 0;
}
