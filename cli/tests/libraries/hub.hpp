// Correct if FIXED is defined. It has what makes calls hard to generate, and results hard to compare.
// Bugs otherwise: `emit` runs callbacks under its lock, and `totals` reads two counters in two critical sections.
#pragma once
#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <stdexcept>
#include <vector>

namespace hubs {
struct Totals {
    int calls;
    long sum;
};

namespace detail {
template <class Signature> class Base;
template <class... A> class Base<void(A...)> {
    class Token {
        friend Base;
        std::shared_ptr<std::function<void(A...)>> slot;
    };

public:
    template <class F> Token connect(F &&callback) {
        Token token;
        token.slot = std::make_shared<std::function<void(A...)>>(callback);
        std::lock_guard<std::mutex> hold(mutex_);
        slots_.push_back(token);
        return token;
    }
    Token connect_nothing() { return connect([](A...) {}); }
    void disconnect(const Token &token) {
        std::lock_guard<std::mutex> hold(mutex_);
        slots_.erase(std::remove_if(slots_.begin(), slots_.end(), [&](Token &own) { return own.slot == token.slot; }), slots_.end());
    }
    void emit(A... values) {
        std::unique_lock<std::mutex> hold(mutex_);
        auto slots = slots_;
#ifdef FIXED
        hold.unlock();
#endif
        for (auto &token : slots) (*token.slot)(values...);
    }
    typename std::vector<Token>::iterator begin() { return slots_.begin(); }

protected:
    std::mutex mutex_;
    std::vector<Token> slots_;
};
}  // namespace detail

template <class Signature> class Hub : public detail::Base<Signature> {
    Totals totals_{};

public:
    friend Hub &operator<<(Hub &hub, int value) {
        if (value == 0) throw std::invalid_argument("zero");
        std::lock_guard<std::mutex> hold(hub.mutex_);
        hub.totals_ = {hub.totals_.calls + 1, hub.totals_.sum + value};
        return hub;
    }
    Totals totals() {
        std::unique_lock<std::mutex> hold(this->mutex_);
        int calls = totals_.calls;
#ifndef FIXED
        hold.unlock();
        hold.lock();
#endif
        return {calls, totals_.sum};
    }
    long now() { return std::chrono::steady_clock::now().time_since_epoch().count(); }
    void never_instantiated() { Signature::missing(); }
    void never_defined();
};
}  // namespace hubs
