// Threads write pairs of equal values in batches, and read them by key, by snapshot and by iterator, while compactions run.
// The write buffer and the block cache are small, so that tables and cached blocks come and go.
#include <memory>
#include <string>

#include "leveldb/cache.h"
#include "leveldb/db.h"
#include "leveldb/write_batch.h"
#include "load.h"

using namespace leveldb;

enum { KEYS = 200 };
static const int STEPS = SIZE(KEYS + 12, 4000);
static DB *db;

static std::string key(long client, int number, char half) { return std::to_string(1000 + number) + char('a' + client) + half; }
static std::string value(int step) { return std::to_string(step) + std::string(100, 'a' + step % 26); }

static std::string get(const std::string &key, const Snapshot *snapshot) {
  ReadOptions options;
  options.snapshot = snapshot;
  std::string found;
  CHECK(db->Get(options, key, &found).ok() && found == value(atoi(found.c_str())));
  return found;
}

static void put(long client, int step) {
  WriteBatch batch;
  for (char half : {'0', '1'}) batch.Put(key(client, step % KEYS, half), value(step));
  CHECK(db->Write(WriteOptions(), &batch).ok());
}

static void scan(const std::string &first) {
  std::unique_ptr<Iterator> at(db->NewIterator(ReadOptions()));
  at->Seek(first);
  CHECK(at->Valid() && at->key() == first);
  std::string half = at->value().ToString();
  at->Next();
  CHECK(at->Valid() && at->value() == half);
}

static void *client(void *number) {
  long self = (long)number;
  unsigned seed = self;
  for (int step = KEYS; step < STEPS; step++) {
    if (step % 4 == 0) put(self, step), CHECK(get(key(self, step % KEYS, '1'), nullptr) == value(step));
    long other = rand_r(&seed) % THREADS, which = rand_r(&seed) % KEYS;
    const Snapshot *snapshot = db->GetSnapshot();
    CHECK(get(key(other, which, '0'), snapshot) == get(key(other, which, '1'), snapshot));
    db->ReleaseSnapshot(snapshot);
    scan(key(other, which, '0'));
    std::string text, first = key(0, 0, '0'), last = key(other, which, '1');
    CHECK(db->GetProperty(step % 16 ? "leveldb.approximate-memory-usage" : "leveldb.sstables", &text));
    Range range(first, last);
    uint64_t size;
    db->GetApproximateSizes(&range, 1, &size);
    CHECK(size < 1 << 30);
  }
  return nullptr;
}

int main() {
  Options options;
  options.create_if_missing = true;
  options.write_buffer_size = 64 << 10;
  options.block_cache = NewLRUCache(64 << 10);
  CHECK(DB::Open(options, "db", &db).ok());
  for (int step = 0; step < KEYS * THREADS; step++) put(step / KEYS, step % KEYS);
  in_threads(client);
  delete db;
  delete options.block_cache;
}
