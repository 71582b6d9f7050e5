#include <pthread.h>
#include <ostream>
class Outlet {
    pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
    virtual void on_send(char c) = 0;
    virtual void on_drain() = 0;
public:
    void send(char c);
    void drain();
};
Outlet *stream_outlet(std::ostream &to);
