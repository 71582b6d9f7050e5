// A flag under the mutex gives a batch to one thread, which works on it unlocked while the other fills the next.
static struct ID { pthread_mutex_t mutex; long pending, batch, done; int is_flushing; } ID = {PTHREAD_MUTEX_INITIALIZER};

API void ID_append(struct ID *log, long count) {
    LOCK(log);
    log->pending += count;
    UNLOCK(log);
}

static void ID_write(struct ID *log) {
    if (VARIANT(0)) while (log->batch) log->batch--, log->done++;
    else for (long i = 0; i < log->batch; i++) log->done++;
}

API void ID_flush(struct ID *log) {
    LOCK(log);
    while (log->pending && !log->is_flushing) {
        log->is_flushing = 1, log->batch = log->pending, log->pending = 0;
        UNLOCK(log);
        ID_write(log);
        LOCK(log);
        log->is_flushing = 0, log->batch = 0;
        if (VARIANT(1)) break;
    }
    UNLOCK(log);
}

static void ID_step(int role, long round) {
    ID_append(&ID, 1 + round % 7);
    if ((role || VARIANT(2)) && round % (VARIANT(3) ? 64 : 1) == 0) ID_flush(&ID);
}

static long ID_result(void) { return ID_flush(&ID), ID.done; }
