/* The interpreter of scenarios. `protocol.rs` describes the file that it shares with atomfix. */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <semaphore.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

enum { CALLS = 40, VALUES = 12, THREADS = 3, TEXT = 400, REPLY = 1 << 16 };
enum { MAKE, PREFIX, OBSERVER, NESTED, DESTROY, THREAD };
enum { CONCURRENT, SETTLED, LATE, EAGER };

struct step {
    long long operation, lane, object, handles, values[VALUES];
};

static struct page {
    long long interrupted, open, stuck, length, folders;
    long long mode, items, opens_files, count, order[CALLS];
    struct step steps[CALLS];
    char reply[REPLY];
} *page;

void *atomfix_api_call(int operation, void *object, void *other, const long long *values, char *out, int is_alone);
void atomfix_api_prepare(int items, void (*nested)(int));

static void *objects[2], *handles[CALLS];
static char results[CALLS][TEXT];
static sem_t go[THREADS], done[THREADS];

static void *call(int at, long long object, char *out) {
    const struct step *step = &page->steps[at];
    long long values[VALUES + 1] = {0};
    for (int n = 0; n < VALUES; n++) values[n] = step->handles >> n & 1 ? (long long)handles[step->values[n]] : step->values[n];
    /* The call that was to give a handle has thrown. */
    for (int n = 0; n < VALUES; n++)
        if (step->handles >> n & 1 && !values[n]) return NULL;
    return atomfix_api_call((int)step->operation, objects[object], objects[1 - object], values, out, step->lane == OBSERVER);
}

/* The object's own threads come to rest. */
static void settle(void) {
    if (page->mode == SETTLED || page->mode == LATE) usleep(page->mode == LATE ? 7000 : 5000);
}

static int is_ordered(int lane) { return lane >= THREAD && page->mode != CONCURRENT; }

/* The step that each lane is at. */
static int current[THREAD + THREADS];

static void begin_step(int lane) {
    if (is_ordered(lane)) sem_wait(&go[lane - THREAD]);
    if (page->open && page->interrupted < 0) page->interrupted = __builtin_ctzll(page->open);
    page->open |= 1LL << current[lane];
}

static void end_step(int lane) {
    page->open &= ~(1LL << current[lane]);
    if (is_ordered(lane)) sem_post(&done[lane - THREAD]);
    if (lane < THREAD) settle();
}

/* A written scenario makes all steps of a lane within the first. This goes on to a later one, and gives the place of its result. */
char *atomfix_api_step(int at) {
    int lane = (int)page->steps[at].lane;
    while (current[lane] < at) end_step(lane), current[lane]++, begin_step(lane);
    return results[at];
}

static void perform_all(int lane) {
    for (int at; (at = current[lane]) < page->count; current[lane]++) {
        if (page->steps[at].lane != lane) continue;
        begin_step(lane);
        handles[at] = call(at, page->steps[at].object, results[at]);
        end_step(lane);
    }
}

static void nested(int object) {
    char ignored[TEXT] = "";
    for (int at = 0; at < page->count; at++)
        if (page->steps[at].lane == NESTED) call(at, object, ignored);
}

/* Real threads must start together, or the first is done before the second runs. */
static int starting;

static void *thread(void *lane) {
    if (starting) __atomic_fetch_sub(&starting, 1, __ATOMIC_RELAXED);
    while (__atomic_load_n(&starting, __ATOMIC_RELAXED)) sched_yield();
    perform_all((int)(long)lane);
    return NULL;
}

/* Whether a thread's calls so far return. Time is virtual, and passes only while every thread is blocked. */
static int returns(int thread, int *owed) {
    for (; *owed; --*owed) {
        struct timespec deadline;
        clock_gettime(CLOCK_REALTIME, &deadline);
        deadline.tv_sec += 2;
        if (sem_timedwait(&done[thread], &deadline)) return 0;
    }
    return 1;
}

static void follow_order(int threads) {
    int owed[THREADS] = {0};
    for (const long long *turn = page->order; *turn >= 0; turn++) {
        if (!returns((int)*turn, &owed[*turn])) {
            /* If another thread can go on, another order has it do so. */
            while (*turn >= 0 && owed[*turn]) turn++;
            page->stuck = *turn < 0;
            _exit(0);
        }
        owed[*turn]++;
        sem_post(&go[*turn]);
        returns((int)*turn, &owed[*turn]);
        settle();
    }
    for (int n = 0; n < threads; n++)
        if (!returns(n, &owed[n])) page->stuck = 1, _exit(0);
}

/* Adds a line, unless one has the same results. */
static void reply(void) {
    static char line[CALLS * TEXT + 32];
    char *end = line;
    *end++ = '\n';
    for (int at = 0; at < page->count; at++) end = stpcpy(stpcpy(end, results[at]), "\t");
    if (memmem(page->reply, page->length, line, end - line)) return;
    end += sprintf(end, "%lld", page->interrupted);
    if (page->length + (end - line) > REPLY) return;
    memcpy(page->reply + page->length, line, end - line);
    page->length += end - line;
}

static int is_real, made;
void *atomfix_api_made;
void atomfix_api_proceed(void);

static void make_next(void) {
    page->open = 1LL << made;
    atomfix_api_made = call(made, made, results[made]);
    atomfix_api_proceed();
}

/* Takes the object that was just made, runs the rest of the scenario, and ends the process. A set-up of a test calls this itself. */
void atomfix_api_proceed(void) {
    page->open = 0;
    if (!(objects[made++] = atomfix_api_made)) _exit(0);
    settle();
    if (made < page->count && page->steps[made].lane == MAKE) make_next();
    perform_all(PREFIX);
    int threads = 0;
    pthread_t ids[THREADS];
    for (int at = 0; at < page->count; at++)
        if (page->steps[at].lane == THREAD + threads) threads++;
    if (is_real) starting = threads;
    for (int n = 0; n < threads && page->mode != CONCURRENT; n++) sem_init(&go[n], 0, 0), sem_init(&done[n], 0, 0);
    for (int n = 0; n < threads; n++) pthread_create(&ids[n], NULL, thread, (void *)(long)(THREAD + n));
    if (page->mode != CONCURRENT) follow_order(threads);
    for (int n = 0; n < threads; n++) pthread_join(ids[n], NULL);
    perform_all(OBSERVER);
    perform_all(DESTROY);
    if (!is_real) usleep(5000);
    reply();
    if (is_real) exit(0);
    _exit(0);
}

static void run(void) {
    page->interrupted = -1;
    if (page->opens_files) {
        char name[32];
        snprintf(name, sizeof name, "%012lld", page->folders++);
        if (mkdir(name, 0700) || chdir(name) || mkdir("a", 0700)) _exit(0);
    }
    if (page->mode == LATE) sleep(4000);
    atomfix_api_prepare((int)page->items, nested);
    make_next();
}

/* Set by `confine.c`, which follows this text. */
static char first_folder[4096];

/* Each scenario of the file gets a process of its own, as it did when it was explored. */
static int run_workload(const char *path) {
    static struct page own;
    size_t bytes = offsetof(struct page, reply) - offsetof(struct page, mode);
    int start = open(first_folder, O_PATH), file = openat(start, path, O_RDONLY), status = 0;
    char folder[] = "workload-XXXXXX";
    if (file < 0 || !mkdtemp(folder) || chdir(folder)) return perror(path), 2;
    for (page = &own; !status && read(file, &own.mode, bytes) == (ssize_t)bytes; own.folders++) {
        pid_t child = fork();
        if (!child) alarm(20), is_real = 1, run();
        if (child < 0 || waitpid(child, &status, 0) < 0) status = -1;
    }
    if (!chdir("..")) rmdir(folder);
    return status != 0;
}

int main(int count, char **arguments) {
    if (!page && count == 2) return run_workload(arguments[1]);
    if (!page) return fputs("usage: interpreter WORKLOAD\n", stderr), 2;
    run();
}

/* Before `main`, so that the mapping outlives each execution. */
__attribute__((constructor(102))) static void map_page(void) {
    const char *path = getenv("ATOMFIX_API_PAGE");
    int file = path ? open(path, O_RDWR) : -1;
    if (file < 0) return;
    page = mmap(NULL, sizeof *page, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    if (page == MAP_FAILED) page = NULL;
    close(file);
}
