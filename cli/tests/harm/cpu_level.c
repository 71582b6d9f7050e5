/* The helper of resolving.c. */
extern int level;
__attribute__((visibility("hidden"))) int cpu_level(void) { return level ? level : (level = 1); }
