void sums_open(int); long sums_credit(const int *, int), sums_debit(const int *, int);
int main(void) { int v[] = {1, 2, 3}; sums_open(0); return sums_credit(v, 3) != 6 || sums_debit(v, 3) != -6; }
