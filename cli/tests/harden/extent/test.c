struct code { int sum; };
struct table *table_new(void);
void *handle_open(int), handle_close(int), encode_square(struct code *, int), add_square(unsigned *, int), table_put(struct table *, int, int);
int table_get(struct table *, int);
int main(void) {
  for (int i = 0; i < 2; i++) handle_open(i), handle_close(i);
  struct code code;
  encode_square(&code, 3);
  void *writer_new(void), greet(void *), *writer = writer_new();
  greet(writer), greet(writer);
  unsigned sum = 0;
  add_square(&sum, 3), add_square(&sum, 4);
  struct table *table = table_new();
  table_put(table, 1, 5), table_put(table, 2, 6);
  return table_get(table, 1) + table_get(table, 2) + code.sum + sum != 39;
}
