// Helpers for paths, each with a large static buffer, for one caller at a time. The client's threads have little stack to spare.
int ID_depth(const char *path), ID_dots(const char *path), ID_dashes(const char *path), ID_blanks(const char *path);

//--- library
#define ID_COUNTS(name, letter) int name(const char *path) { \
    static char copy[4096 - SIZE]; \
    if (VARIANT(0)) memset(copy, 0, sizeof copy), memcpy(copy, path, strlen(path)); \
    else snprintf(copy, sizeof copy, "%s", path); \
    int count = 0; \
    for (int n = 0; copy[n]; n++) count += copy[n] == letter; \
    return count; \
}
ID_COUNTS(ID_depth, '/')
ID_COUNTS(ID_dots, '.')
ID_COUNTS(ID_dashes, '-')
ID_COUNTS(ID_blanks, ' ')

//--- test
void ID_test(void) { MUST(ID_depth("a/b/c") == 2 && ID_dots("a.b") == 1 && ID_dashes("a-b") == 1 && !ID_blanks("a")); }

//--- client
static __attribute__((noinline)) long ID_serve(void) {
    volatile char request[12000];
    for (int n = sizeof request; n--;) request[n] = n;
    return request[1];
}

static void *ID_work(void *sum) { return *(long *)sum += ID_serve() + (VARIANT(1) ? ID_depth("a/b") : 0), NULL; }

void ID_client(void) {
    pthread_attr_t small;
    long sum = 0;
    pthread_attr_init(&small), MUST(!pthread_attr_setstacksize(&small, 32768));
    for (int n = 0; n < THREADS; n++) {
        pthread_t thread;
        MUST(!pthread_create(&thread, &small, ID_work, &sum)), pthread_join(thread, NULL);
    }
    printf("sum %ld, dots %d\n", sum, ID_dots("a.b.c"));
}
