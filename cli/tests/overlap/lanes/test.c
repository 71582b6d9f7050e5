void lane_run(int, long *, long (*)(long));
static long twice(long x) { return 2 * x; }
int main(void) {
    long one = 1, other = 2;
    lane_run(0, &one, twice), lane_run(0, &other, twice);
}
