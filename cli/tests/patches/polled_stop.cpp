// A flag is cleared without the mutex of its wait, and the destructor polls until the worker has ended. So the lost wake-up is a livelock.
// patch: +    std::unique_lock<std::mutex> lock(mutex_);\n     is_wanted_ = false;
#include <atomic>
#include <condition_variable>
#include <mutex>
#include <thread>

class Worker {
public:
  Worker() : thread_([this] { run(); }) {}

  ~Worker() {
    stop();
    while (is_running_) std::this_thread::yield();
    thread_.join();
  }

  void stop() {
    is_wanted_ = false;
    changed_.notify_one();
  }

private:
  void run() {
    {
      std::unique_lock<std::mutex> lock(mutex_);
      changed_.wait(lock, [this] { return !is_wanted_; });
    }
    is_running_ = false;
  }

  std::atomic<bool> is_wanted_{true}, is_running_{true};
  std::mutex mutex_;
  std::condition_variable changed_;
  std::thread thread_;
};

int main() { Worker worker; }
