// A pool grows when no handle is free: it tests its size, creates handles, and only then adds them to the size.
// Right: the pool never owns more handles than its limit, and its size is the number it created. An argument scales the work.
#include <algorithm>
#include <atomic>
#include <cassert>
#include <condition_variable>
#include <cstdlib>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

static std::atomic<int> handles_created{0};

struct Handle {
    Handle() { handles_created++; }
    std::string url;
    long timeout_ms = 0;
    int transfers = 0;
};

template <class T> class Shelf {
public:
    bool has_free() {
        std::lock_guard<std::mutex> lock(mutex_);
        return !items_.empty();
    }
    T take() {
        std::unique_lock<std::mutex> lock(mutex_);
        returned_.wait(lock, [this] { return !items_.empty(); });
        T item = items_.back();
        items_.pop_back();
        return item;
    }
    void give(T item) {
        {
            std::lock_guard<std::mutex> lock(mutex_);
            items_.push_back(item);
        }
        returned_.notify_one();
    }
    std::vector<T> drain() {
        std::lock_guard<std::mutex> lock(mutex_);
        return std::move(items_);
    }

private:
    std::mutex mutex_;
    std::condition_variable returned_;
    std::vector<T> items_;
};

class HandlePool {
public:
    explicit HandlePool(unsigned limit) : limit_(limit) {}
    ~HandlePool() {
        for (Handle *handle : shelf_.drain())
            delete handle;
    }
    Handle *acquire() {
        if (!shelf_.has_free())
            grow();
        return shelf_.take();
    }
    void release(Handle *handle) {
        handle->url.clear();
        shelf_.give(handle);
    }
    unsigned size() const { return size_; }

private:
    bool grow() {
#ifdef FIXED
        std::lock_guard<std::mutex> lock(grow_mutex_);
#endif
        if (size_ >= limit_)
            return false;
        unsigned wanted = std::min(std::max(size_, 1u) * 2, limit_ - size_);
        unsigned added = 0;
        for (unsigned i = 0; i < wanted; i++) {
            Handle *handle = new Handle;
            handle->timeout_ms = 3000;
            shelf_.give(handle);
            added++;
        }
        size_ += added;
        return added > 0;
    }

    Shelf<Handle *> shelf_;
    std::mutex grow_mutex_;
    const unsigned limit_;
    unsigned size_ = 0;
};

static void fetch(HandlePool &pool, int client, int request) {
    Handle *handle = pool.acquire();
    handle->url = "/objects/" + std::to_string(client) + "/" + std::to_string(request);
    handle->transfers++;
    pool.release(handle);
}

int main(int argc, char **argv) {
    const int scale = argc > 1 ? std::atoi(argv[1]) : 1;
    for (int round = 0; round < scale; round++) {
        const unsigned limit = 3;
        handles_created = 0;
        HandlePool pool(limit);
        std::vector<std::thread> clients;
        for (int client = 0; client < (scale > 1 ? 5 : 3); client++)
            clients.emplace_back([&pool, client] {
                for (int request = 0; request < 2; request++)
                    fetch(pool, client, request);
            });
        for (auto &client : clients)
            client.join();
        assert(handles_created <= int(limit));
        assert(handles_created == int(pool.size()));
    }
    return 0;
}
