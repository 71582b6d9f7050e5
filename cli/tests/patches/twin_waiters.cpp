// Two methods test an atomic flag before they lock and wait. The test runs only one of them.
// patch: Latch::wait_briefly
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <mutex>
#include <thread>

class Latch {
public:
  void wait();
  void wait_briefly();
  void open();

private:
  std::mutex mutex_;
  std::condition_variable opened_;
  std::atomic<bool> is_open_{false};
};

void Latch::wait() {
  if (!is_open_) {
    std::unique_lock<std::mutex> lock(mutex_);
    opened_.wait(lock);
  }
}

void Latch::wait_briefly() {
  if (!is_open_) {
    std::unique_lock<std::mutex> lock(mutex_);
    opened_.wait_for(lock, std::chrono::seconds(1));
  }
}

void Latch::open() {
  is_open_ = true;
  opened_.notify_all();
}

int main() {
  Latch latch;
  std::thread other([&] { latch.open(); });
  latch.wait();
  other.join();
}
