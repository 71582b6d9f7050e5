void counter_locked(void *);
int main(void) { static long object[8]; counter_locked(object); }
