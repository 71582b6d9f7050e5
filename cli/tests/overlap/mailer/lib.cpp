#include "lib.h"
#include <atomic>
#include <condition_variable>
#include <mutex>
#include <poll.h>
#include <semaphore.h>
#include <thread>
#include <unistd.h>
#ifndef WAIT
#define WAIT 'c'
#endif
struct Mailer::State {
    std::mutex mutex;
    std::condition_variable changed;
    sem_t posted;
    int ends[2], pending = 0, letters = 0;
    std::atomic<int> sent{0};
    bool is_stopping = false;
    std::unique_ptr<std::string> to;
    std::thread thread;
    void wake() {
        if (WAIT == 'c') changed.notify_one();
        if (WAIT == 'm') sem_post(&posted);
        if ((WAIT == 'r' || WAIT == 'p') && write(ends[1], "", 1) != 1) abort();
    }
    void wait(std::unique_lock<std::mutex> &hold) {
        if (WAIT == 'c') return changed.wait(hold);
        hold.unlock();
        char byte;
        pollfd readable = {ends[0], POLLIN, 0};
        if (WAIT == 's') usleep(1000);
        if (WAIT == 'm') sem_wait(&posted);
        if ((WAIT == 'r' || (WAIT == 'p' && poll(&readable, 1, 50) == 1)) && read(ends[0], &byte, 1) != 1) abort();
        hold.lock();
    }
    void run() {
        for (std::unique_lock<std::mutex> hold(mutex); !is_stopping; ) {
            if (!pending) { wait(hold); continue; }
            pending--;
            const std::string *current = to.get();
#ifndef FIXED
            hold.unlock();
#endif
            letters += current->size();
#ifndef FIXED
            hold.lock();
#endif
            sent++;
        }
    }
};
Mailer::Mailer() : state(new State) {
    if (sem_init(&state->posted, 0, 0) || pipe(state->ends)) abort();
    state->thread = std::thread(&State::run, state.get());
}
Mailer::~Mailer() {
    { std::lock_guard<std::mutex> hold(state->mutex); state->is_stopping = true; }
    state->wake(), state->thread.join();
    close(state->ends[0]), close(state->ends[1]);
}
void Mailer::route(const std::string &to) { std::lock_guard<std::mutex> hold(state->mutex); state->to.reset(new std::string(to)); }
void Mailer::post() {
    { std::lock_guard<std::mutex> hold(state->mutex); state->pending++; }
    state->wake();
}
int Mailer::sent() { return state->sent; }
