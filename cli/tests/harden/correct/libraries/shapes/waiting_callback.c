// Each worker has its own lane, which it updates before and after a callback. The client's callback waits for the other worker.
void ID_step(int worker, long *value, long (*exchange)(int worker, long input));
long ID_total(int worker);

//--- library
static struct { _Alignas(VARIANT(2) ? 128 : 8) long steps; long total; } ID_lanes[SIZE];

void ID_step(int worker, long *value, long (*exchange)(int, long)) {
    ID_lanes[worker].steps++;
    for (int pass = 0; pass <= VARIANT(3); pass++) {
        *value = exchange(worker, *value);
        ID_lanes[worker].total += *value;
    }
}

long ID_total(int worker) { return ID_lanes[worker].steps + ID_lanes[worker].total; }

//--- test
static long ID_twice(int worker, long input) { return 2 * input; }

void ID_test(void) { ID_step(0, &(long){1}, ID_twice), ID_step(0, &(long){2}, ID_twice), MUST(ID_total(0) >= 8); }

//--- client
static long ID_exchange(int worker, long input) { return meet(worker), input + worker; }

static long ID_work(int worker) {
    for (int turn = 0; turn < TURNS; turn++) ID_step(worker, &(long){turn}, ID_exchange);
    return ID_total(worker);
}

void ID_client(void) { meet_by(CHOICE), printf("total %ld\n", together(2, ID_work)); }
