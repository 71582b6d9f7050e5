// set_width() forgets the mutex. The store is in a virtual function, which set_layout() calls under the mutex; but that has no code.
// patch:   void set_width(int width) {\n+    Guard guard(mutex_);
// not: {\n+    Guard guard(mutex_);\n     layout_ = layout;
// not: {\n+    Guard guard(mutex_);\n     apply_layout(
#include "guard.h"

template <class Layout> class Sink {
public:
  void grow() {
    Guard guard(mutex_);
    layout_ += 1;
  }
  void set_layout(Layout layout) {
    Guard guard(mutex_);
    apply_layout(layout);
  }
  void set_width(int width) {
    apply_width(width);
  }
  Layout layout() {
    Guard guard(mutex_);
    return layout_;
  }

protected:
  virtual void apply_width(int width) {
    apply_layout(width * 10);
  }
  virtual void apply_layout(Layout layout) {
    layout_ = layout;
  }
  Mutex mutex_;
  Layout layout_ = 0;
};

static Sink<int> sink;

int main() {
  pthread_t t;
  pthread_create(&t, nullptr, [](void *p) { return sink.grow(), p; }, nullptr);
  sink.set_width(1);
  pthread_join(t, nullptr);
  assert(sink.layout() >= 10);
}
