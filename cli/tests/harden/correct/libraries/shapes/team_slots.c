// Each member of a team puts its share into its own slot. They meet, and each adds up all slots. The test's team has one member.
void ID_start(int members);
long ID_sum(int rank, long share);

//--- library
static long ID_shares[SIZE];
static int ID_members;
static pthread_barrier_t ID_barrier;
static struct { pthread_mutex_t mutex; pthread_cond_t all; long arrivals; } ID_gate = {PTHREAD_MUTEX_INITIALIZER, PTHREAD_COND_INITIALIZER};

void ID_start(int members) { ID_members = members, pthread_barrier_init(&ID_barrier, NULL, members); }

static void ID_meet(void) {
    if (ID_members == 1) return;
    if (VARIANT(0)) return (void)pthread_barrier_wait(&ID_barrier);
    pthread_mutex_lock(&ID_gate.mutex);
    long goal = (ID_gate.arrivals++ / ID_members + 1) * ID_members;
    pthread_cond_broadcast(&ID_gate.all);
    while (ID_gate.arrivals < goal) pthread_cond_wait(&ID_gate.all, &ID_gate.mutex);
    pthread_mutex_unlock(&ID_gate.mutex);
}

long ID_sum(int rank, long share) {
    ID_shares[rank] = share;
    ID_meet();
    long sum = 0;
    for (int n = 0; n < ID_members; n++) sum += ID_shares[n];
    ID_meet();
    return sum;
}

//--- test
void ID_test(void) {
    ID_start(1);
    MUST(ID_sum(0, 5) == 5);
    if (VARIANT(1)) MUST(ID_sum(0, 7) == 7);
}

//--- client
static long ID_work(int worker) {
    long sum = 0;
    for (int turn = 0; turn < TURNS; turn++) sum += ID_sum(worker, turn * (worker + 1));
    return sum;
}

void ID_client(void) { ID_start(THREADS), printf("sum %ld\n", together(THREADS, ID_work)); }
