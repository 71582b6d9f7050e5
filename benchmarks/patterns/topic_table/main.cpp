// A recorder looks topics up in an unordered_map while discovery adds more; the insertion relinks and rehashes under the reader.
// Right: a topic that was registered before is always found, and every message is counted.
#include <cassert>
#include <cstdio>
#include <mutex>
#include <string>
#include <thread>
#include <unordered_map>

struct TopicInfo {
    std::string type;
    size_t messages = 0;
};

class Recorder {
public:
    void add_topic(const std::string &name, const std::string &type) {
#ifdef FIXED
        std::lock_guard<std::mutex> lock(mutex_);
#endif
        if (topics_.find(name) != topics_.end())
            return;
        topics_.emplace(name, TopicInfo{type, 0});
        std::fprintf(stderr, "[info] subscribed to %s\n", name.c_str());
    }

    bool write(const std::string &name) {
#ifdef FIXED
        std::lock_guard<std::mutex> lock(mutex_);
#endif
        auto it = topics_.find(name);
        if (it == topics_.end()) {
            std::fprintf(stderr, "[error] unknown topic %s\n", name.c_str());
            return false;
        }
        it->second.messages++;
        return true;
    }

    size_t messages(const std::string &name) const { return topics_.at(name).messages; }
    size_t topic_count() const { return topics_.size(); }

private:
    std::mutex mutex_;
    std::unordered_map<std::string, TopicInfo> topics_;
};

static std::string sensor(int n) { return "/sensor" + std::to_string(n); }

int main() {
    Recorder recorder;
    for (int i = 0; i < 12; i++)
        recorder.add_topic(sensor(i), "Range");

    std::thread writer([&] {
        for (int i = 0; i < 4; i++) {
            bool stored = recorder.write(sensor(i % 2));
            assert(stored);
        }
    });
    std::thread discovery([&] {
        for (int i = 12; i < 15; i++)
            recorder.add_topic(sensor(i), "Image");
    });
    writer.join();
    discovery.join();

    assert(recorder.topic_count() == 15);
    assert(recorder.messages(sensor(0)) == 2 && recorder.messages(sensor(1)) == 2);
    return 0;
}
