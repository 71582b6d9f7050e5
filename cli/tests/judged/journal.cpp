// Two threads add to a journal without its mutex. Nothing calls the function templates.
#include <cassert>
#include <mutex>
#include <thread>
class Journal {
 public:
  void add() { entries_ += 1; }
  int entries() { std::lock_guard<std::mutex> hold(mutex_); return entries_; }
  template <class Range> void add_all(const Range &range) { entries_ += range.size(); }
  template <class Range> void drop_all(const Range &range) { std::lock_guard<std::mutex> hold(mutex_); drop(range); }
 private:
  template <class Range> void drop(const Range &range) { entries_ -= range.size(); }
  std::mutex mutex_;
  int entries_ = 0;
};
int main() {
  Journal journal;
  std::thread other([&] { journal.add(); });
  journal.add();
  other.join();
  assert(journal.entries() == 2);
}
