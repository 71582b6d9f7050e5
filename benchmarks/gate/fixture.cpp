// A test with a long set-up: it fills a cache with 20,000 entries, and then two threads make a few calls.
#include <cassert>
#include <map>
#include <mutex>
#include <string>
#include <thread>

class Cache {
  std::mutex mutex;
  std::map<std::string, int> entries;

public:
  int add(int key) {
    std::lock_guard<std::mutex> guard(mutex);
    return ++entries["entry number " + std::to_string(key)];
  }
};

int main() {
  static Cache &cache = *new Cache;
  for (int key = 0; key < 20000; key++) cache.add(key);
  auto work = [] {
    for (int key = 19998; key < 20002; key++) cache.add(key);
  };
  std::thread one(work), two(work);
  one.join();
  two.join();
  assert(cache.add(19999) == 4 && cache.add(20001) == 3);
}
