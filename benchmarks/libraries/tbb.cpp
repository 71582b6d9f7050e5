#include <oneapi/tbb/concurrent_queue.h>
#include <oneapi/tbb/mutex.h>
#include <oneapi/tbb/parallel_for.h>
#include <oneapi/tbb/parallel_invoke.h>
#include <oneapi/tbb/spin_mutex.h>
#include <oneapi/tbb/task_group.h>

#include "cases.h"

// The body of a loop adds without the mutex.
static void loop() {
  tbb::spin_mutex mutex;
  int total = 0;
  tbb::parallel_for(0, 4, [&](int i) {
    if (fixed) mutex.lock();
    total += i + 1;
    if (fixed) mutex.unlock();
  });
  assert(total == 10);
}

// A seat is tested in one critical section and taken in another.
static void split() {
  tbb::mutex mutex;
  int seats = 1;
  auto book = [&] {
    mutex.lock();
    bool is_free = seats > 0;
#ifndef FIXED
    mutex.unlock();
    mutex.lock();
#endif
    if (is_free) seats--;
    mutex.unlock();
  };
  tbb::parallel_invoke(book, book);
  assert(seats == 0);
}

// A task's input is set after the task is started.
static void group() {
  tbb::task_group tasks;
  int input = fixed, output = 0;
  tasks.run([&] { output = input; });
  if (!fixed) input = 1;
  tasks.wait();
  assert(output == 1);
}

// A queue that was not empty is taken to have an item still.
static void queue() {
  tbb::concurrent_queue<int> items;
  items.push(5);
  auto drain = [&] {
    int item = 0;
    if (!items.empty() && (items.try_pop(item) || !fixed)) assert(item == 5);
  };
  tbb::parallel_invoke(drain, drain);
}

int main(int argc, char **argv) {
  CASE(loop);
  CASE(split);
  CASE(group);
  CASE(queue);
  return 2;
}
