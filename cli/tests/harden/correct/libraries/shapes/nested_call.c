// A walk keeps its deepest levels in static data, where its callback's nested walks raise them. Callers take turns, and a walk
// may go on in another thread.
long ID_walk(int level, void (*visit)(int level));

//--- library
static int ID_deepest[SIZE];

long ID_walk(int level, void (*visit)(int)) {
    if (VARIANT(0)) memset(ID_deepest, 0, sizeof ID_deepest);
    ID_deepest[VARIANT(0) ? level % SIZE : 0] = level;
    visit(level);
    if (!VARIANT(0)) return ID_deepest[0];
    long sum = 0;
    for (int n = 0; n < SIZE; n++) sum += ID_deepest[n];
    return sum;
}

//--- test
static void ID_leaf(int level) {}

void ID_test(void) { MUST(ID_walk(1, ID_leaf) == 1 && ID_walk(2, ID_leaf) == 2); }

//--- client
static void ID_descend(int level);
static long ID_deeper(int worker) { return ID_walk(3, ID_descend); }

static void ID_descend(int level) {
    if (level == 2 && VARIANT(1)) together(1, ID_deeper);
    else if (level < 4) ID_walk(level + 1, ID_descend);
}

static long ID_work(int worker) {
    long sum = 0;
    for (int turn = 0; turn < TURNS / 2; turn++)
        pthread_mutex_lock(&client_mutex), sum += ID_walk(1, ID_descend), pthread_mutex_unlock(&client_mutex);
    return sum;
}

void ID_client(void) { printf("sum %ld\n", together(2, ID_work)); }
