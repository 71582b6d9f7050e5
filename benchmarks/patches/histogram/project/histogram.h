#pragma once
#include <mutex>

// Latencies in buckets of ten milliseconds.
class Histogram {
public:
  bool record(int millis);
  long mean() const;
  int reset();
  int bucket(int index) const;
  void setLimit(int millis);
  int limit() const;

private:
  mutable std::mutex samplesMutex_, limitMutex_;
  int buckets_[4] = {}, count_ = 0;
  long sum_ = 0;
  int limit_ = 1000;
};
