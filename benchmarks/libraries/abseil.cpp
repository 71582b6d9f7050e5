#include <absl/synchronization/blocking_counter.h>
#include <absl/synchronization/mutex.h>
#include <absl/synchronization/notification.h>

#include <thread>

#include "cases.h"

template <class First, class Second> static void in_two_threads(First first, Second second) {
  std::thread threads[] = {std::thread(first), std::thread(second)};
  for (std::thread &thread : threads) thread.join();
}

// A value is made under the write lock without a second test.
static void upgrade() {
  absl::Mutex mutex;
  int made = 0;
  auto get = [&] {
    {
      absl::ReaderMutexLock locked(&mutex);
      if (made) return;
    }
    absl::MutexLock locked(&mutex);
    if (!fixed || !made) made++;
  };
  in_two_threads(get, get);
  assert(made == 1);
}

// The mutex is given up between a conditional wait and what it has waited for.
static void await() {
  absl::Mutex mutex;
  bool is_free = true;
  auto use = [&] {
    mutex.LockWhen(absl::Condition(&is_free));
#ifndef FIXED
    mutex.Unlock();
    mutex.Lock();
#endif
    assert(is_free);
    is_free = false;
    mutex.Unlock();
    absl::MutexLock locked(&mutex);
    is_free = true;
  };
  in_two_threads(use, use);
}

// A result is stored after its notification.
static void notification() {
  absl::Notification done;
  int result = 0;
  auto compute = [&] {
    if (fixed) result = 7;
    done.Notify();
    if (!fixed) result = 7;
  };
  in_two_threads(compute, [&] {
    done.WaitForNotification();
    assert(result == 7);
  });
}

// The counter waits for one of two workers.
static void counter() {
  absl::BlockingCounter left(1 + fixed);
  int parts[2] = {};
  auto work = [&](int part) {
    parts[part] = 1;
    if (fixed || part) left.DecrementCount();
  };
  std::thread first(work, 0), second(work, 1);
  left.Wait();
  assert(parts[0] + parts[1] == 2);
  first.join(), second.join();
}

int main(int argc, char **argv) {
  CASE(upgrade);
  CASE(await);
  CASE(notification);
  CASE(counter);
  return 2;
}
