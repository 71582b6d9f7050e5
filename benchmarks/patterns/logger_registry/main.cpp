// Get-or-create over two calls that each lock the registry: both threads miss, and the second creation throws.
// Right: each name is created once, and all lines reach its logger.
#include <atomic>
#include <cassert>
#include <cstdio>
#include <memory>
#include <mutex>
#include <stdexcept>
#include <string>
#include <thread>
#include <unordered_map>

struct Logger {
    explicit Logger(std::string n) : name(std::move(n)) {}
    void info(const char *text) {
        std::fprintf(stderr, "[%s] %s\n", name.c_str(), text);
        lines++;
    }
    std::string name;
    std::atomic<int> lines{0};
};

class Registry {
public:
    static Registry &instance() {
        static Registry registry;
        return registry;
    }
    std::shared_ptr<Logger> find(const std::string &name) {
        std::lock_guard<std::mutex> lock(mutex_);
        auto it = loggers_.find(name);
        return it == loggers_.end() ? nullptr : it->second;
    }
    std::shared_ptr<Logger> create(const std::string &name) {
        auto logger = std::make_shared<Logger>(name);
        std::lock_guard<std::mutex> lock(mutex_);
        if (loggers_.count(name))
            throw std::runtime_error("duplicate logger " + name);
        loggers_[name] = logger;
        return logger;
    }

private:
    std::mutex mutex_;
    std::unordered_map<std::string, std::shared_ptr<Logger>> loggers_;
};

static std::shared_ptr<Logger> logger_for(const std::string &name) {
#ifdef FIXED
    static std::mutex creation;
    std::lock_guard<std::mutex> lock(creation);
#endif
    auto logger = Registry::instance().find(name);
    if (!logger)
        logger = Registry::instance().create(name);
    return logger;
}

static void open_database() {
    try {
        logger_for("storage")->info("opening files");
        logger_for("catalog")->info("reading schema");
        logger_for("storage")->info("ready");
    } catch (const std::runtime_error &error) {
        std::fprintf(stderr, "%s\n", error.what());
        assert(!"a logger was created twice");
    }
}

int main() {
    std::thread first(open_database), second(open_database);
    first.join();
    second.join();
    assert(logger_for("storage")->lines == 4);
    assert(logger_for("catalog")->lines == 2);
    return 0;
}
