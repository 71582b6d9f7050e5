// A consumer unlocks and locks again until the producer has given it a token.
static struct ID { pthread_mutex_t mutex; long tokens, taken, polls; } ID = {PTHREAD_MUTEX_INITIALIZER};
static atomic_long ID_wanted;

API void ID_give(struct ID *box) {
    LOCK(box);
    box->tokens++;
    UNLOCK(box);
}

API void ID_take(struct ID *box) {
    LOCK(box);
    while (!box->tokens) {
        if (VARIANT(0) || VARIANT(1)) box->polls++;
        UNLOCK(box);
        if (VARIANT(2) && VARIANT(3)) sched_yield();
        LOCK(box);
    }
    box->tokens--, box->taken++;
    UNLOCK(box);
}

static void ID_step(int role, long round) {
    // The producer is late in the first rounds of the long run, so that the consumer does poll.
    if (is_long && round < 4) {
        if (role) ID_wanted++;
        else do usleep(500); while (ID_wanted <= round);
    }
    role ? ID_take(&ID) : ID_give(&ID);
}

static long ID_result(void) { return ID.taken; }
