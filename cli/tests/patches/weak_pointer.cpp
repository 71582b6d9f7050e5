// The owner lets go between expired() and lock().
// patch: +  const auto locked = watched.lock();\n+  if (locked)\n+    ++*locked;
#include <memory>
#include <pthread.h>

static std::weak_ptr<int> watched;

static void *count(void *p) {
  if (!watched.expired())
    ++*watched.lock();
  return p;
}

int main() {
  auto owner = std::make_shared<int>();
  watched = owner;
  pthread_t t;
  pthread_create(&t, nullptr, count, nullptr);
  owner.reset();
  pthread_join(t, nullptr);
}
