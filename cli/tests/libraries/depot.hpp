// Correct if FIXED is defined. Otherwise it has four bugs, and each needs another kind of argument or result.
#pragma once
#include <mutex>

#ifdef FIXED
#define GAP
#define LABEL int
#else
#define GAP hold.unlock(), hold.lock()
#define LABEL const int &
#endif

struct Named {
    virtual const char *name() const = 0;
};
struct Receiver : Named {
    virtual bool receive(int parcel) = 0;
};
class Ticket {
    friend class Depot;
    bool *is_used = new bool();
};

class Depot {
    using Hold = std::unique_lock<std::mutex>;
    std::mutex mutex;
    Receiver *receiver = nullptr;
    int lanes[4] = {}, cursor = 0, *text = new int();

public:
    // An abstract parameter.
    void attach(Receiver &to) { Hold hold(mutex); receiver = &to; }
    void deliver() { Hold hold(mutex); if (!receiver) return; GAP; receiver->receive(1); receiver = nullptr; }
    // The identity of a pointer.
    int *claim() { Hold hold(mutex); int at = cursor; GAP; cursor = (at + 1) % 4; return &lanes[at]; }
    // A returned reference.
    LABEL label() { Hold hold(mutex); return *text; }
    void relabel() { Hold hold(mutex); delete text; text = new int(); }
    // A handle that threads share.
    Ticket issue() { return Ticket(); }
    bool redeem(const Ticket &ticket) { Hold hold(mutex); if (*ticket.is_used) return false; GAP; return *ticket.is_used = true; }
};
