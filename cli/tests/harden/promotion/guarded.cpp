// Overlapped calls give each method a guard. `guarded_client.cpp` calls one from two threads.
#include "guarded.h"

long total;
struct Adder : Step {
    void apply(long *number) override { ++number[0], ++number[1]; }
};

Step *adder() { return new Adder; }
void Cell::locked() { pthread_mutex_lock(&mutex), step->apply(counts), pthread_mutex_unlock(&mutex); }
void Cell::through_pointer() { step->apply(counts); }
void Tally::add() {
    count++;
    if (is_summed) total++;
    sum += count;
}
