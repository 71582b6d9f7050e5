// The first function that needs the new mutex is the first item of its namespace.
// patch: namespace bank {\n+\n+static std::mutex
#include <cassert>
#include <thread>

static double balance;

namespace bank {
void deposit() {
  balance = balance + 2;
}

void withdraw() {
  balance = balance - 1;
}
}

int main() {
  std::thread other(bank::deposit);
  bank::withdraw();
  other.join();
  assert(balance == 1);
}
