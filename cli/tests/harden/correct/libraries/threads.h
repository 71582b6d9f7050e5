// How clients use threads, in both C and C++.

// A lock that stalls each turn for 100 ms makes this many take over three times the test's time limit.
enum { TURNS = 1000 };

typedef long (*job)(int worker);
struct worker { pthread_t thread; job work; int number; long result; };

static inline void *start(void *argument) {
    struct worker *own = (struct worker *)argument;
    own->result = own->work(own->number);
    return NULL;
}

// Runs a job in up to four new threads, and adds up its results.
static inline long together(int threads, job work) {
    struct worker all[4];
    long sum = 0;
    for (int n = 0; n < threads; n++) all[n].work = work, all[n].number = n, MUST(!pthread_create(&all[n].thread, NULL, start, &all[n]));
    for (int n = 0; n < threads; n++) pthread_join(all[n].thread, NULL), sum += all[n].result;
    return sum;
}

static int (*is_right)(long round), behind;

// A thread that is ahead goes on for a while, so that calls overlap even on one processor.
static inline long repeat(int worker) {
    long wrong = 0, round = 0;
    while (round < 100000) wrong += !is_right(round++ + worker);
    __atomic_fetch_sub(&behind, 1, __ATOMIC_RELAXED);
    while (round < 2000000 && __atomic_load_n(&behind, __ATOMIC_RELAXED)) wrong += !is_right(round++ + worker);
    return wrong;
}

// Makes many calls in each thread, and counts the wrong results.
static inline long crowd(int threads, int (*call)(long round)) {
    is_right = call, behind = threads;
    return together(threads, repeat);
}

static enum way { BARRIER, SEMAPHORE, PIPE, CONDITION } way;
static pthread_barrier_t barrier;
static sem_t semaphores[2];
static int pipes[2][2];
static pthread_mutex_t client_mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t arrived = PTHREAD_COND_INITIALIZER;
static long arrivals[2];

static inline void meet_by(int choice) {
    way = (enum way)(choice % 4);
    pthread_barrier_init(&barrier, NULL, 2);
    for (int n = 0; n < 2; n++) MUST(!sem_init(&semaphores[n], 0, 0) && !pipe(pipes[n]));
}

// The workers 0 and 1 wait for each other.
static inline void meet(int worker) {
    char byte = 0;
    if (way == BARRIER) pthread_barrier_wait(&barrier);
    if (way == SEMAPHORE) MUST(!sem_post(&semaphores[!worker]) && !sem_wait(&semaphores[worker]));
    if (way == PIPE) MUST(write(pipes[!worker][1], &byte, 1) == 1 && read(pipes[worker][0], &byte, 1) == 1);
    if (way == CONDITION) {
        pthread_mutex_lock(&client_mutex);
        arrivals[worker]++, pthread_cond_broadcast(&arrived);
        while (arrivals[!worker] < arrivals[worker]) pthread_cond_wait(&arrived, &client_mutex);
        pthread_mutex_unlock(&client_mutex);
    }
}
