// A vector of listeners is changed under a mutex but walked without it when a peer connects.
// Right: a listener that stays registered hears of every peer exactly once.
#include <algorithm>
#include <cassert>
#include <cstdio>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

struct Listener {
    explicit Listener(std::string n) : name(std::move(n)) {}
    void connected(int peer) {
        std::fprintf(stderr, "%s: peer %d connected\n", name.c_str(), peer);
        peers++;
    }
    std::string name;
    int peers = 0;
};
using ListenerPtr = std::shared_ptr<Listener>;

class Publisher {
public:
    void add(const ListenerPtr &listener) {
        std::lock_guard<std::mutex> lock(mutex_);
        listeners_.push_back(listener);
    }
    void remove(const ListenerPtr &listener) {
        std::lock_guard<std::mutex> lock(mutex_);
        auto it = std::find(listeners_.begin(), listeners_.end(), listener);
        if (it != listeners_.end())
            listeners_.erase(it);
    }
    void peer_connected(int peer) {
#ifdef FIXED
        std::lock_guard<std::mutex> lock(mutex_);
#endif
        for (const auto &listener : listeners_) {
            assert(listener);
            listener->connected(peer);
        }
    }

private:
    std::mutex mutex_;
    std::vector<ListenerPtr> listeners_;
};

int main() {
    Publisher publisher;
    auto probe = std::make_shared<Listener>("probe");
    auto stats = std::make_shared<Listener>("stats");
    auto latch = std::make_shared<Listener>("latch");
    publisher.add(probe);
    publisher.add(stats);

    std::thread network([&] {
        for (int peer = 0; peer < 3; peer++)
            publisher.peer_connected(peer);
    });
    std::thread node([&] {
        publisher.add(latch);
        publisher.remove(probe);
    });
    network.join();
    node.join();
    assert(stats->peers == 3);
    return 0;
}
