/* A library whose ifunc resolvers call helpers, one of them in another unit. The loader runs them before it has relocated the executable. */
int level;
int cpu_level(void);
static int probed;
static int probe(void) { return probed = 1; }
static int plain(void) { return 0; }
static int vector(void) { return 1; }
static void *choose(void) { return probe() + cpu_level() > 2 ? vector : plain; }
static int sum(void) __attribute__((ifunc("choose")));
int (*volatile summing)(void) = sum;
int checksum(void) __attribute__((ifunc("choose")));
int both(void) { return summing() + checksum(); }
