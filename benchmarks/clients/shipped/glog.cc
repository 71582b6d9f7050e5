// Threads log to shared files and sinks, add and remove sinks of their own, flush and rotate the files, and set verbosity levels.
// Each message arrives once and whole in the files and in each sink, and a level reads back as it was set.
#include <glog/logging.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#undef CHECK
#include "load.h"

enum { MESSAGES = 20000, MODULES = 500 };

// The library calls `send` under its lock.
struct Collector : google::LogSink {
  std::vector<std::string> messages;
  void send(google::LogSeverity, const char *, const char *, int, const google::LogMessageTime &, const char *text, size_t size) override {
    messages.emplace_back(text, size);
  }
};

static std::string message(long thread, int i) { return "thread " + std::to_string(thread) + " message " + std::to_string(i); }

static void *set_levels(void *number) {
  for (int i = 0; i < MODULES; i++) {
    std::string module = "module" + std::to_string(i) + "_" + std::to_string((long)number);
    CHECK(google::SetVLOGLevel(module.c_str(), i + 1) == 0);
    CHECK(google::SetVLOGLevel(module.c_str(), 1) == i + 1);
  }
  return nullptr;
}

static void *log_messages(void *number) {
  long thread = (long)number;
  for (int i = 0; i < MESSAGES; i++) {
    Collector own;
    if (i % 2) google::AddLogSink(&own);
    LOG(INFO) << message(thread, i);
    if (i % 2) google::RemoveLogSink(&own);
    int arrived = 0;
    for (const auto &text : own.messages) arrived += text == message(thread, i);
    CHECK(arrived == i % 2);
    if (i % 16 == 0) google::FlushLogFiles(google::GLOG_INFO);
    if (i % 64 == 0) google::SetLogDestination(google::GLOG_INFO, ("./log-" + std::to_string(i * THREADS + thread) + "-").c_str());
  }
  return nullptr;
}

static void check_all_once(const std::vector<std::string> &messages) {
  std::vector<int> seen(THREADS * MESSAGES);
  CHECK(messages.size() == seen.size());
  for (const auto &text : messages) {
    unsigned thread, i;
    CHECK(sscanf(text.c_str(), "thread %u message %u", &thread, &i) == 2 && thread < THREADS && i < MESSAGES);
    CHECK(text == message(thread, i) && seen[thread * MESSAGES + i]++ == 0);
  }
}

int main() {
  google::InitGoogleLogging("load");
  google::SetLogDestination(google::GLOG_INFO, "./log-first-");
  google::SetLogSymlink(google::GLOG_INFO, "");
  in_threads(set_levels);
  Collector shared;
  google::AddLogSink(&shared);
  in_threads(log_messages);
  google::RemoveLogSink(&shared);
  CHECK(google::LogMessage::num_messages(google::GLOG_INFO) == THREADS * MESSAGES);
  google::ShutdownGoogleLogging();
  check_all_once(shared.messages);
  std::vector<std::string> written;
  for (const auto &entry : std::filesystem::directory_iterator(".")) {
    if (entry.path().filename().string().rfind("log-", 0) != 0) continue;
    std::ifstream file(entry.path());
    for (std::string line; getline(file, line);)
      if (line[0] == 'I') written.push_back(line.substr(line.find("] ") + 2));
  }
  check_all_once(written);
}
