// The test of logger.c.
#include <pthread.h>
#include <stdlib.h>
struct table *table_new(void); int table_get(struct table *, unsigned); void log_setup(const char *), log_start(void), log_extend(int, const char *);
static void *look(void *rounds) { struct table *t = table_new(); for (long i = 0; i < (long)rounds; i++) if (table_get(t, i % 16)) abort(); return 0; }
int main(int argc, char **argv) {
    log_setup("a"), log_start(), log_extend(0, "b");
    if (argc == 1) return look((void *)20) != 0;
    pthread_t t;
    pthread_create(&t, 0, look, (void *)atol(argv[1]));
    return pthread_join(t, 0);
}
