#include "histogram.h"

bool Histogram::record(int millis) {
  if (millis < 0 || millis > limit())
    return false;
  count_++;
  sum_ += millis;
  std::lock_guard<std::mutex> guard(samplesMutex_);
  buckets_[millis < 30 ? millis / 10 : 3]++;
  return true;
}

long Histogram::mean() const {
  if (count_ == 0)
    return 0;
  return sum_ / count_;
}

int Histogram::reset() {
  int dropped = count_;
  sum_ = count_ = 0;
  std::lock_guard<std::mutex> guard(samplesMutex_);
  for (int &bucket : buckets_)
    bucket = 0;
  return dropped;
}

int Histogram::bucket(int index) const {
  std::lock_guard<std::mutex> guard(samplesMutex_);
  return index >= 0 && index < 4 ? buckets_[index] : 0;
}

void Histogram::setLimit(int millis) {
  std::lock_guard<std::mutex> guard(limitMutex_);
  limit_ = millis;
}

int Histogram::limit() const {
  std::lock_guard<std::mutex> guard(limitMutex_);
  return limit_;
}
