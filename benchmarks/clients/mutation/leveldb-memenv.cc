// Tests of leveldb's in-memory file system: a reader sees whole records, and no file or record is lost.
#include <memory>
#include <string>
#include <vector>

#include "helpers/memenv/memenv.h"
#include "leveldb/env.h"
#include "together.h"

static leveldb::Env *env;

static void Append(const char *name) {
  leveldb::WritableFile *file;
  assert(env->NewAppendableFile(name, &file).ok() && file->Append("data").ok());
  delete file;
}

static void Create(const char *name) {
  leveldb::WritableFile *file;
  assert(env->NewWritableFile(name, &file).ok() && file->Append("data").ok());
  delete file;
}

static void Read() {
  leveldb::SequentialFile *file;
  if (!env->NewSequentialFile("/d/a", &file).ok()) return;
  char buffer[4];
  leveldb::Slice record;
  assert(file->Read(4, &record, buffer).ok() && (record.empty() || record == "data"));
  delete file;
}

static size_t Files() {
  std::vector<std::string> names;
  assert(env->GetChildren("/d", &names).ok());
  return names.size();
}

int main(int, char **argv) {
  std::string test = argv[1];
  env = leveldb::NewMemEnv(nullptr);
  Create("/d/a");
  if (test == "read") together(Read, Read);
  if (test == "rewrite") together(Read, [] { Create("/d/a"); });
  if (test == "remove") together(Read, [] { assert(env->RemoveFile("/d/a").ok()); });
  if (test == "rename") together([] { assert(Files() == 1); }, [] { assert(env->RenameFile("/d/a", "/d/b").ok()); });
  if (test == "create") {
    together([] { Create("/d/b"); }, [] { Create("/d/c"); });
    assert(Files() == 3);
  }
  if (test == "append") {
    together([] { Append("/d/a"); }, [] { Append("/d/a"); });
    uint64_t size;
    assert(env->GetFileSize("/d/a", &size).ok() && size == 12);
  }
  Read();
  delete env;
}
