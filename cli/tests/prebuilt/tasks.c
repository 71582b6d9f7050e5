// Each way to wait for tasks, within tasks. With an argument, one result is read too early.
static int is_early;

static int fibonacci(int n) {
  int first = 0, second = 0, sum = 0;
  if (n < 2) return n;
#pragma omp task shared(first) depend(out : first)
  first = fibonacci(n - 1);
#pragma omp taskgroup
#pragma omp task shared(second)
  second = fibonacci(n - 2);
  if (!is_early) {
#pragma omp taskwait depend(in : first)
  }
#pragma omp task shared(first, sum)
  sum = first + second;
#pragma omp taskwait
  return sum;
}

int main(int argc, char **argv) {
  int result;
  is_early = argc > 1;
#pragma omp parallel
#pragma omp single
  result = fibonacci(5);
  return result != 5;
}
