#include "jobs.h"

void Jobs::push(int job) {
  std::lock_guard<std::mutex> guard(pendingMutex_);
  pending_.push_back(job);
}

int Jobs::pop() {
  if (empty())
    return -1;
  std::lock_guard<std::mutex> guard(pendingMutex_);
  int job = pending_.at(pending_.size() - 1);
  pending_.pop_back();
  return job;
}

int Jobs::steal() {
  if (empty())
    return -1;
  std::lock_guard<std::mutex> guard(pendingMutex_);
  int job = pending_.at(0);
  pending_.erase(pending_.begin());
  return job;
}

bool Jobs::empty() const {
  std::lock_guard<std::mutex> guard(pendingMutex_);
  return pending_.empty();
}

int Jobs::finish() {
  std::lock_guard<std::mutex> guard(doneMutex_);
  return ++done_;
}
