// A playlist copies another one. It holds its own mutex throughout, but reads the other's size and tracks in two critical sections.
// Right: the copy never asks for a track that is gone. The mutex of one object protects nothing of another object of its class.
#include <cassert>
#include <mutex>
#include <thread>

class Playlist {
public:
    void add(int track) {
        std::lock_guard<std::mutex> hold(mutex_);
        tracks_[size_++] = track;
    }

    void drop_last() {
        std::lock_guard<std::mutex> hold(mutex_);
        size_--;
    }

    int size() {
        std::lock_guard<std::mutex> hold(mutex_);
        return size_;
    }

    int at(int index) {
        std::lock_guard<std::mutex> hold(mutex_);
        assert(index < size_);
        return tracks_[index];
    }

    void add_last_of(Playlist &other) {
#ifdef FIXED
        std::scoped_lock hold(mutex_, other.mutex_);
        tracks_[size_++] = other.tracks_[other.size_ - 1];
#else
        std::lock_guard<std::mutex> hold(mutex_);
        int last = other.size() - 1;
        tracks_[size_++] = other.at(last);
#endif
    }

private:
    std::mutex mutex_;
    int tracks_[8] = {};
    int size_ = 0;
};

int main() {
    auto *recent = new Playlist, *favorites = new Playlist;
    recent->add(1);
    recent->add(2);
    std::thread cleaner([&] { recent->drop_last(); });
    favorites->add_last_of(*recent);
    cleaner.join();
    assert(favorites->size() == 1);
    delete recent;
    delete favorites;
}
