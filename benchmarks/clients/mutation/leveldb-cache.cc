// Tests of leveldb's LRU cache: a handle keeps its value alive, every value is deleted once, and ids are unique.
#include <atomic>
#include <string>

#include "leveldb/cache.h"
#include "together.h"

static leveldb::Cache *cache;
static std::atomic<int> alive;

static void Delete(const leveldb::Slice &, void *value) {
  delete static_cast<int *>(value);
  alive--;
}

static void Insert() {
  alive++;
  cache->Release(cache->Insert("key", new int(7), 1, Delete));
}

static void Lookup() {
  if (auto *handle = cache->Lookup("key")) {
    assert(*static_cast<int *>(cache->Value(handle)) == 7);
    cache->Release(handle);
  }
}

int main(int, char **argv) {
  std::string test = argv[1];
  cache = leveldb::NewLRUCache(64);
  Insert();
  if (test == "lookup") together(Lookup, Lookup);
  if (test == "insert") together(Insert, [] { Lookup(), Insert(); });
  if (test == "erase") together(Lookup, [] { cache->Erase("key"); });
  if (test == "prune") together(Lookup, [] { cache->Prune(); });
  if (test == "id") {
    together([] { cache->NewId(); }, [] { cache->NewId(); });
    assert(cache->NewId() == 3);
  }
  assert(cache->TotalCharge() == static_cast<size_t>(alive));
  delete cache;
  assert(alive == 0);
}
