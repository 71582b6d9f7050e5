void writer_locked(void *);
int main(void) { static long object[16]; writer_locked(object); }
