// An exception passes through a future. The C++ library counts its owners, and the last one frees it.
#include <future>
#include <thread>

struct Error {
  int code = 7;
  ~Error() { code = 0; }
};

int main() {
  std::promise<void> promise;
  std::future<void> future = promise.get_future();
  std::thread worker([&] { std::promise<void>(std::move(promise)).set_exception(std::make_exception_ptr(Error())); });
  int code = 0;
  try {
    future.get();
  } catch (const Error &error) {
    code = error.code;
  }
  worker.join();
  return code != 7;
}
