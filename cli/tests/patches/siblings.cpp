// withdraw() forgets the mutex, and so do two methods that never run. One calls out, so it reads a copy.
// patch: void Account::withdraw(int amount) {\n+  Guard guard(mutex_);
// patch:   bool is_empty() const {\n+    Guard guard(mutex_);
// patch: +  mutable Mutex mutex_;
// patch: +    const auto balance = [&] { Guard guard(mutex_); return balance_; }();\n+    print(balance);
#include "guard.h"

class Account {
public:
  void deposit(int amount) {
    Guard guard(mutex_);
    balance_ += amount;
  }
  void withdraw(int amount);
  bool is_empty() const {
    return balance_ == 0;
  }
  void show(void (*print)(int)) {
    print(balance_);
  }
  int balance() {
    Guard guard(mutex_);
    return balance_;
  }

private:
  Mutex mutex_;
  int balance_ = 0;
};

void Account::withdraw(int amount) {
  balance_ -= amount;
}

static Account account;

int main() {
  pthread_t t;
  pthread_create(&t, nullptr, [](void *p) { return account.deposit(3), p; }, nullptr);
  account.withdraw(1);
  pthread_join(t, nullptr);
  assert(account.balance() == 2);
}
