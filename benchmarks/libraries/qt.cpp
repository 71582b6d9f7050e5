#include <QCoreApplication>
#include <QMutex>
#include <QReadWriteLock>
#include <QThread>
#include <QThreadPool>
#include <QWaitCondition>

#include "cases.h"

template <class First, class Second> static void in_two_threads(First first, Second second) {
  QThread *threads[] = {QThread::create(first), QThread::create(second)};
  for (QThread *thread : threads) thread->start();
  for (QThread *thread : threads) thread->wait(), delete thread;
}

// The jobs of a pool split their critical section.
static void pool() {
  QMutex mutex;
  int total = 0;
  QThreadPool workers;
  workers.setMaxThreadCount(2);
  for (int i = 0; i < 2; i++) {
    workers.start([&] {
      mutex.lock();
      int seen = total;
#ifndef FIXED
      mutex.unlock();
      mutex.lock();
#endif
      total = seen + 1;
      mutex.unlock();
    });
  }
  workers.waitForDone();
  assert(total == 2);
}

// A counter is written under a read lock.
static void readers() {
  QReadWriteLock lock;
  int hits = 0;
  auto look_up = [&] {
    fixed ? lock.lockForWrite() : lock.lockForRead();
    hits++;
    lock.unlock();
  };
  in_two_threads(look_up, look_up);
  assert(hits == 2);
}

// A wait does not test its condition.
static void wakeup() {
  QMutex mutex;
  QWaitCondition changed;
  bool is_ready = false;
  auto await = [&] {
    QMutexLocker locked(&mutex);
    if (!fixed || !is_ready) changed.wait(&mutex);
  };
  in_two_threads(await, [&] {
    QMutexLocker locked(&mutex);
    is_ready = true;
    changed.wakeAll();
  });
}

// An object in another thread's event loop is called directly, beside a queued call.
static void events() {
  int count = 1, calls = 0;
  char name[] = "events", *arguments[] = {name};
  QCoreApplication application(count, arguments);
  QThread thread;
  QObject worker;
  worker.moveToThread(&thread);
  thread.start();
  QMetaObject::invokeMethod(&worker, [&] { calls++; }, Qt::QueuedConnection);
  QMetaObject::invokeMethod(&worker, [&] { calls++; }, fixed ? Qt::QueuedConnection : Qt::DirectConnection);
  QMetaObject::invokeMethod(&worker, [&] { thread.quit(); }, Qt::QueuedConnection);
  thread.wait();
  assert(calls == 2);
}

int main(int argc, char **argv) {
  CASE(pool);
  CASE(readers);
  CASE(wakeup);
  CASE(events);
  return 2;
}
