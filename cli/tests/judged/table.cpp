// A global with an initializer is used without its mutex.
#include <cassert>
#include <map>
#include <mutex>
#include <thread>

static std::mutex mutex;
static std::map<int, int> table{{1, 1}};

static void look() {
  if (table.size() == 1)
    assert(table.size() == 1);
}

static void grow() {
  table[2] = 2;
}

int main() {
  std::thread one(look), other(grow);
  one.join();
  other.join();
}
