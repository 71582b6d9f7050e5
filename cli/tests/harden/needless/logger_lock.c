// The lock of logger.c, in a module of its own.
struct latch *latch_new(int); int latch_take(struct latch *), latch_drop(struct latch *);
static struct latch *log_latch;
void log_start(void) { log_latch = latch_new(0); }
void log_pause(void) { latch_take(log_latch); }
void log_resume(void) { latch_drop(log_latch); }
