struct number {
  int digits;
};

static inline void twice(struct number *number) {
  number->digits = number->digits * 2;
}
