#include <cassert>
#include <iostream>
#include <mutex>
#include <sstream>
#include <thread>

struct Trace {
  explicit Trace(std::ostream &out) : out_(out) {}
  void event() {
    events_ = events_ + 1;
  }
  std::mutex mutex_;
  std::ostream &out_;
  std::ostringstream own_;
  int events_ = 0;
};

int main() {
  Trace trace(std::cout);
  std::thread other([&] { trace.event(); });
  trace.event();
  other.join();
  assert(trace.events_ == 2);
}
