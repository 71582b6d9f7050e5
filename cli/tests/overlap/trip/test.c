void trip_begin(void), trip_advance(int); long trip_end(void);
int main(void) { trip_advance(1); trip_begin(); trip_advance(5); return trip_end() != 5; }
