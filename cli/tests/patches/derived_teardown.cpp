// The base's destructor joins a thread that calls an override, after the derived part is gone.
// patch: +  ~Counter() override { stop(); }
// patch: +#else\n+  ~Tracer() override { stop(); }\n #endif
// patch: +  ~Idler() override { stop(); }
#include <assert.h>
#include <pthread.h>

class Worker {
public:
  virtual ~Worker() { stop(); }
  void start() { running_ = !pthread_create(&thread_, nullptr, run, this); }
  void stop() {
    if (running_)
      pthread_join(thread_, nullptr);
    running_ = false;
  }

private:
  virtual void step() { assert(!"the override is gone"); }
  static void *run(void *p) { return static_cast<Worker *>(p)->step(), p; }
  pthread_t thread_;
  bool running_ = false;
};

struct Counter : Worker {
  void step() override { steps++; }
  int steps = 0;
};

struct Tracer : Worker {
#ifdef TRACE
  ~Tracer() override { stop(); }
#endif
};

struct Idler : Worker {
  ~Idler() override = default;
  void step() override {}
};

int main() {
  Counter counter;
  counter.start();
}
