// Each part has a use of its data that the test does not reach, or reaches only in a simple state.
#include <stdlib.h>
#include <string.h>

// The test opens one handle at a time, so it never unlinks from the middle.
struct handle { int number; struct handle *next; };
static struct handle *handles;
struct handle *handle_open(int number) {
  struct handle *own = malloc(sizeof *own);
  own->number = number, own->next = handles, handles = own;
  return own;
}
void handle_close(int number) {
  struct handle *before = 0;
  for (struct handle *own = handles; own; before = own, own = own->next)
    if (own->number == number) {
      if (!before)
        handles = own->next;
      else
        before->next = own->next; // MIDDLE
      free(own);
      return;
    }
}

// Two encoders carry static state across the same three helpers, and the test calls one.
static int *factors, degree;
__attribute__((noinline)) static void begin(int n) { factors = calloc(n, sizeof *factors), degree = n; }
__attribute__((noinline)) static int step(int x) { return factors[x % degree] += x; }
__attribute__((noinline)) static void end(void) { free(factors), factors = 0; }
struct code { int sum; };
void encode_square(struct code *code, int x) { begin(4), code->sum = step(x), end(); }
void encode_round(struct code *code, int x) { begin(9), code->sum = step(x + 1), end(); }

// The table counts as filled once its second entry is.
static unsigned squares[8];
void add_square(unsigned *sum, int x) {
  if (!squares[1])
    for (int i = 0; i < 8; i++) squares[i] = i * i;
  *sum += squares[x];
}

// A lookup writes nothing, and reads no field of the table that changes.
struct entry { int key, value; struct entry *next; };
struct table { int count, size; struct entry **slots; };
struct table *table_new(void) {
  struct table *table = calloc(1, sizeof *table);
  table->size = 1, table->slots = calloc(1, sizeof *table->slots);
  return table;
}
void table_put(struct table *table, int key, int value) {
  struct entry **slot = &table->slots[key % table->size];
  for (struct entry *own = *slot; own; own = own->next)
    if (own->key == key) { own->value = value; return; }
  struct entry *own = malloc(sizeof *own);
  *own = (struct entry){key, value, *slot};
  *slot = own, table->count++;
}
int table_get(struct table *table, int key) {
  for (struct entry *own = table->slots[key % table->size]; own; own = own->next)
    if (own->key == key) return own->value;
  return -1;
}

// The test only greets. Both functions read a field of a member, which a callee writes through a pointer to that member.
struct tape { long length; int used; char text[60]; };
struct writer { int errors; struct tape tape; };
struct writer *writer_new(void) { return calloc(1, sizeof(struct writer)); }
__attribute__((noinline)) static void advance(struct tape *tape, int from) { tape->used = from + 1, tape->length++; }
void greet(struct writer *writer) { advance(&writer->tape, writer->tape.used); }
void announce(struct writer *writer) {
  int from = writer->tape.used;  // MEMBER
  advance(&writer->tape, from + 1);
}

// No test measures, or asks for a square root. The first passes a value to a callee in a global, and the second fills a table once.
static int tolerance, has_roots, roots[4];
__attribute__((noinline)) static void set_tolerance(int chosen) { tolerance = chosen; }
__attribute__((noinline)) static int rounded(int x) { return x / tolerance * tolerance; }
__attribute__((noinline)) static int span(int from, int to) { return rounded(to) - rounded(from); }
int measure(int from, int to, int precision) {
  set_tolerance(precision);
  return span(from, to);  // SPAN
}
int measure_twice(int to) { return measure(0, to, 1) + measure(0, to, 2); }
__attribute__((noinline)) static void fill_roots(void) {
  if (has_roots) return;
  for (int i = 0; i < 4; i++) roots[i] = i > 0;
  has_roots = 1;
}
int root(int x) { return fill_roots(), roots[x]; }

// No test mixes an odd number of samples, or chooses a scale.
static int *samples, room, scale;

void choose_scale(int chosen) { scale = chosen; }

int mix(int count, int seed) {
  if (count % 2 == 0) return seed * scale;
  if (room < count) samples = realloc(samples, (room = count) * sizeof *samples);
  int *all = samples, sum = 0;
  for (int n = 0; n < count; n++) all[n] = seed + n;
  for (int n = 0; n < count; n++) sum = sum * 3 + all[n * 7 % count];  // SUM
  return sum;
}

// No test starts or stops the library. Its first user makes a table, and its last frees that.
static int users;
static int *weights;
__attribute__((noinline)) static void make_weights(void) { weights = calloc(4, sizeof *weights); }
__attribute__((noinline)) static void free_weights(void) { free(weights), weights = 0; }
int weight(int n) { return weights[n]; }
void start_using(void) {
  if (users++ == 0)
    make_weights();  // FIRST
}
void stop_using(void) {
  if (--users == 0)
    free_weights();  // LAST
}
