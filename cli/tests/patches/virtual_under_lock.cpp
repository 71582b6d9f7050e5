// set_width() forgets the mutex, but may not call its virtual function under it. The store is in another one, which set_layout() calls
// under the mutex; and that has no code. So only a mutex of its own can guard the data.
// patch: Protect Sink::layout_ with a mutex
// not: +    Guard hold(sink_mutex_);
#include "guard.h"

template <class Layout> class Sink {
public:
  void grow() {
    Guard hold(sink_mutex_);
    layout_ += 1;
  }
  void set_layout(Layout layout) {
    Guard hold(sink_mutex_);
    apply_layout(layout);
  }
  void set_width(int width) {
    apply_width(width);
  }
  Layout layout() {
    Guard hold(sink_mutex_);
    return layout_;
  }

protected:
  virtual void apply_width(int width) {
    apply_layout(width * 10);
  }
  virtual void apply_layout(Layout layout) {
    layout_ = layout;
  }
  Mutex sink_mutex_;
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
