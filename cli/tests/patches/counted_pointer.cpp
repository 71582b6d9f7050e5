// Copies of a handle share a plain count on the heap.
// patch: Make *count_ atomic
// patch: { __atomic_add_fetch(count_, 1, __ATOMIC_SEQ_CST); }
// patch: if (__atomic_fetch_sub(count_, 1, __ATOMIC_SEQ_CST) == 1)
#include <pthread.h>

class Handle {
public:
  Handle() : count_(new unsigned(1)) {}
  Handle(const Handle &other) : count_(other.count_) { ++*count_; }
  ~Handle() {
    if ((*count_)-- == 1)
      delete count_;
  }

private:
  unsigned *count_;
};

static void *use(void *shared) {
  Handle own(*static_cast<Handle *>(shared));
  return shared;
}

int main() {
  Handle handle;
  pthread_t t;
  pthread_create(&t, 0, use, &handle);
  use(&handle);
  pthread_join(t, 0);
}
