// One thread that uses the standard library as test code does: maps of strings, sorting, shared pointers and virtual calls.
#include <algorithm>
#include <cstdio>
#include <functional>
#include <map>
#include <memory>
#include <numeric>
#include <random>
#include <string>
#include <thread>
#include <unordered_map>
#include <vector>

struct Shape {
  virtual ~Shape() = default;
  virtual long area() const = 0;
};

struct Box : Shape {
  long width, height;
  Box(long width, long height) : width(width), height(height) {}
  long area() const override { return width * height; }
};

static long count_words(std::mt19937 &random) {
  std::map<std::string, int> words;
  for (int i = 0; i < 4000; i++) words["a word that is too long for a short string " + std::to_string(random() % 1000)]++;
  return std::accumulate(words.begin(), words.end(), 0L, [](long sum, auto &word) { return sum + word.first.size() * word.second; });
}

static long sort_and_index(std::mt19937 &random) {
  std::vector<unsigned> numbers(10000);
  std::generate(numbers.begin(), numbers.end(), std::ref(random));
  std::sort(numbers.begin(), numbers.end());
  std::unordered_map<unsigned, long> index;
  for (unsigned number : numbers) index[number % 4096] += number;
  return index[7] + numbers[5000];
}

static long measure_shapes(std::mt19937 &random) {
  std::vector<std::shared_ptr<Shape>> shapes;
  for (int i = 0; i < 4000; i++) shapes.push_back(std::make_shared<Box>(random() % 100, i));
  long sum = 0;
  std::function<void(std::shared_ptr<Shape>)> add = [&](std::shared_ptr<Shape> shape) { sum += shape->area(); };
  std::for_each(shapes.begin(), shapes.end(), add);
  return sum;
}

int main() {
  // The race detector records nothing while all other threads are joined. With BESIDE, one is not, and each atomic operation is a step.
#ifdef BESIDE
  std::thread([] {}).detach();
#else
  std::thread([] {}).join();
#endif
  std::mt19937 random;
  long sum = 0;
  for (int round = 0; round < 20; round++) sum += count_words(random) + sort_and_index(random) + measure_shapes(random);
  std::printf("%ld\n", sum);
}
