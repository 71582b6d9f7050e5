// Registry::add and Registry::clear lack the mutex, which is of the project's own class.
#include <cassert>
#include <memory>
#include <mutex>
#include <pthread.h>
#include <vector>

struct Listener {
  virtual ~Listener() = default;
  virtual void added() {}
};

class Mutex {
public:
  void lock() { pthread_mutex_lock(&raw_); }
  bool try_lock() { return pthread_mutex_trylock(&raw_) == 0; }
  void unlock() { pthread_mutex_unlock(&raw_); }

private:
  pthread_mutex_t raw_ = PTHREAD_MUTEX_INITIALIZER;
};

class Registry {
public:
  template <class Done> void add(std::shared_ptr<Listener> listener, Done done) {
    listeners_.push_back(listener);
    listener->added();
    done();
  }
  void clear() {
    listeners_.clear();
  }
  size_t size() {
    std::scoped_lock both(log_mutex_, mutex_);
    asked_++;
    return listeners_.size();
  }

private:
  Mutex mutex_, log_mutex_;
  std::vector<std::shared_ptr<Listener>> listeners_;
  int asked_ = 0;
};

static void *add(void *registry) {
  static_cast<Registry *>(registry)->add(std::make_shared<Listener>(), [] {});
  return nullptr;
}

int main() {
  Registry registry;
  pthread_t thread;
  pthread_create(&thread, nullptr, add, &registry);
  add(&registry);
  pthread_join(thread, nullptr);
  assert(registry.size() == 2);
  registry.clear();
}
