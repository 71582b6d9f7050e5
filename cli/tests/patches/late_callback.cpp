// A callback runs on after cancel() has returned, and uses what the client has freed by then.
// patch: Wait for a running callback in Timer::cancel
// patch: +  std::recursive_mutex
#include <atomic>
#include <pthread.h>

class Timer {
public:
  Timer(void (*callback)(int *), int *state) : callback_(callback), state_(state) {}
  void fire() {
    if (!cancelled_)
      callback_(state_);
  }
  void cancel() {
    cancelled_ = true;
  }

private:
  void (*callback_)(int *);
  int *state_;
  std::atomic<bool> cancelled_{false};
};

int main() {
  int *ticks = new int(0);
  Timer timer([](int *count) { ++*count; }, ticks);
  pthread_t t;
  pthread_create(&t, nullptr, [](void *p) { return static_cast<Timer *>(p)->fire(), p; }, &timer);
  timer.cancel();
  delete ticks;
  pthread_join(t, nullptr);
}
