// Threads make loggers, attach and detach appenders, and log to one shared appender whose layout changes.
// A name has one logger, and each message arrives once, whole, and in the order of its thread.
#include <log4cplus/appender.h>
#include <log4cplus/initializer.h>
#include <log4cplus/layout.h>
#include <log4cplus/logger.h>
#include <log4cplus/spi/loggingevent.h>

#include <sstream>
#include <string>

#include "load.h"

using namespace log4cplus;

enum { NAMES = 6000, MESSAGES = 90000 };

// The library calls `append` under the appender's lock.
struct Collector : Appender {
  std::ostringstream text;
  ~Collector() override { destructorImpl(); }
  void close() override { closed = true; }
  void append(const spi::InternalLoggingEvent &event) override { layout->formatAndAppend(text, event); }
};

static SharedAppenderPtr shared;

static std::unique_ptr<Layout> lines() { return std::make_unique<PatternLayout>("%p %m%n"); }

static void *make_loggers(void *number) {
  for (int i = 0; i < NAMES; i++) {
    std::string group = "group" + std::to_string(i), name = group + ".thread" + std::to_string((long)number);
    CHECK(!Logger::exists(name));
    Logger own = Logger::getInstance(name);
    CHECK(own.getName() == name && Logger::exists(name));
    CHECK(Logger::getInstance(group).getName() == group);
    if (i % 200 == 0) CHECK(Logger::getCurrentLoggers().size() >= 2u * (i + 1));
  }
  return nullptr;
}

static void *log_messages(void *number) {
  std::string name = std::to_string((long)number);
  Logger logger = Logger::getInstance("thread" + name), common = Logger::getInstance("common");
  logger.addAppender(shared);
  helpers::SharedObjectPtr<Collector> own(new Collector);
  SharedAppenderPtr appender(own.get());
  own->setName(name);
  own->setLayout(lines());
  for (int i = 0; i < MESSAGES; i++) {
    logger.log(INFO_LOG_LEVEL, name + " " + std::to_string(i));
    if (i % 16 == 0) shared->setLayout(lines());
    if (i % 2) continue;
    common.addAppender(appender);
    CHECK(common.getAppender(name) == appender);
    int attached = 0;
    for (const auto &other : common.getAllAppenders()) attached += other == appender;
    CHECK(attached == 1);
    common.log(WARN_LOG_LEVEL, "from " + name);
    common.removeAppender(appender);
    CHECK(!common.getAppender(name));
    CHECK(own->text.str().find("WARN from " + name + "\n") != std::string::npos);
    own->text.str("");
  }
  return nullptr;
}

int main() {
  Initializer initializer;
  in_threads(make_loggers);
  CHECK(Logger::getCurrentLoggers().size() == NAMES * (THREADS + 1));
  auto *collector = new Collector;
  shared = collector;
  shared->setLayout(lines());
  in_threads(log_messages);
  std::istringstream text(collector->text.str());
  int next[THREADS] = {};
  for (std::string line; getline(text, line);) {
    unsigned thread = line.size() > 5 ? line[5] - '0' : THREADS;
    CHECK(thread < THREADS && line == "INFO " + std::to_string(thread) + " " + std::to_string(next[thread]++));
  }
  for (int count : next) CHECK(count == MESSAGES);
  shared = nullptr;
}
