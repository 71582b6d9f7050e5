#include "api.h"
struct Guard { pthread_mutex_t &m; Guard(pthread_mutex_t &m) : m(m) { pthread_mutex_lock(&m); } ~Guard() { pthread_mutex_unlock(&m); } };
void Outlet::send(char c) { Guard guard(mutex); on_send(c); }
void Outlet::drain() {
#ifdef FIXED
    Guard guard(mutex);
#endif
    on_drain();
}
struct StreamOutlet : Outlet {
    std::ostream &to;
    StreamOutlet(std::ostream &to) : to(to) {}
    void on_send(char c) override { to.put(c); }
    void on_drain() override { to.flush(); }
};
Outlet *stream_outlet(std::ostream &to) { return new StreamOutlet(to); }
