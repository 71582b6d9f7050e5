#pragma once
#include <pthread.h>

namespace os {
class Mutex {
 public:
  Mutex() { pthread_mutex_init(&raw_, 0); }
  void lock() { pthread_mutex_lock(&raw_); }
  void unlock() { pthread_mutex_unlock(&raw_); }

 private:
  pthread_mutex_t raw_;
};

class MutexLock {
 public:
  explicit MutexLock(Mutex &mutex) : mutex_(mutex) { mutex_.lock(); }
  ~MutexLock() { mutex_.unlock(); }

 private:
  Mutex &mutex_;
};
}
