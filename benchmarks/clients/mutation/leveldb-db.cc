// Tests of a leveldb database in memory: every key that was written is found, by lookups, snapshots and iterators.
#include <memory>
#include <string>

#include "helpers/memenv/memenv.h"
#include "leveldb/db.h"
#include "leveldb/env.h"
#include "together.h"

static leveldb::DB *db;

static void Get(const char *key, const leveldb::Snapshot *snapshot = nullptr) {
  leveldb::ReadOptions options;
  options.snapshot = snapshot;
  std::string value;
  assert(db->Get(options, key, &value).ok() && value == key);
}

static void Put(const char *key) {
  assert(db->Put({}, key, key).ok());
  Get(key);
}

static void ReadSnapshot() {
  const leveldb::Snapshot *snapshot = db->GetSnapshot();
  Get("a", snapshot);
  db->ReleaseSnapshot(snapshot);
}

static void Scan() {
  std::unique_ptr<leveldb::Iterator> entry(db->NewIterator({}));
  entry->SeekToFirst();
  assert(entry->Valid() && entry->key() == "a");
}

int main(int, char **argv) {
  std::string test = argv[1];
  std::unique_ptr<leveldb::Env> env(leveldb::NewMemEnv(leveldb::Env::Default()));
  leveldb::Options options;
  options.create_if_missing = true;
  options.env = env.get();
  assert(leveldb::DB::Open(options, "/db", &db).ok());
  Put("a");
  if (test == "write") together([] { Put("b"); }, [] { Put("c"); });
  if (test == "snapshot") together(ReadSnapshot, ReadSnapshot);
  if (test == "scan") together(Scan, Scan);
  if (test == "compact") together([] { Get("a"), Scan(); }, [] { db->CompactRange(nullptr, nullptr); });
  Get("a");
  delete db;
}
