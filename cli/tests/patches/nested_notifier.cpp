// The destructor of a nested struct counts down and notifies, through a reference and without the private mutex.
// patch: (jobs.mutex_);
#include <atomic>
#include <condition_variable>
#include <mutex>
#include <thread>

class Jobs {
 public:
  void run() { Done done{*this}; }
  void wait() {
    std::unique_lock<std::mutex> lock(mutex_);
    idle_.wait(lock, [this] { return left_ == 0; });
  }

 private:
  struct Done {
    Jobs &jobs;
    ~Done() {
      int before = std::atomic_fetch_sub(&jobs.left_, 1);
      if (before == 1)
        jobs.idle_.notify_all();
    }
  };
  std::mutex mutex_;
  std::condition_variable idle_;
  std::atomic<int> left_{1};
};

int main() {
  Jobs jobs;
  std::thread worker([&] { jobs.run(); });
  jobs.wait();
  worker.join();
}
