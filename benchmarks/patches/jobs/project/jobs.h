#pragma once
#include <mutex>
#include <vector>

// A stack of pending jobs, and a count of the finished ones.
class Jobs {
public:
  void push(int job);
  // Both return -1 if there is none.
  int pop();
  int steal();
  bool empty() const;
  int finish();

private:
  mutable std::mutex pendingMutex_, doneMutex_;
  std::vector<int> pending_;
  int done_ = 0;
};
