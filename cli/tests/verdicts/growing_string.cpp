// Without optimization, this constructor calls the library's accessors while the string has no length yet, and after it has freed its old text.
#include <iterator>
#include <sstream>
#include <string>
#include <thread>

int main() {
  std::thread other([] {});
  std::istringstream input(std::string(100, 'a'));
  std::string text((std::istreambuf_iterator<char>(input)), std::istreambuf_iterator<char>());
  other.join();
  return text.size() != 100;
}
