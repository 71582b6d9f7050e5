// The thread starts before the member that it reads is initialized.
// patch: +  explicit Worker(int limit) : limit_(limit), thread_([this] { assert(limit_ == 3); }) {}
// patch: Declare thread_ last in Worker
#include <cassert>
#include <thread>

class Worker {
public:
  explicit Worker(int limit) : thread_([this] { assert(limit_ == 3); }), limit_(limit) {}
  ~Worker() { thread_.join(); }

private:
  std::thread thread_;
  int limit_;
};

int main() { delete new Worker(3); }
