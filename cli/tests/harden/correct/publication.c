// Writers append under the mutex. Readers take none, and stay below a count that is published atomically.
static struct ID { pthread_mutex_t mutex; atomic_int count; long keys[64], values[64]; } ID = {PTHREAD_MUTEX_INITIALIZER};

API long ID_find(struct ID *table, long key) {
    int count = atomic_load_explicit(&table->count, VARIANT(0) ? memory_order_acquire : memory_order_seq_cst);
    for (int i = 0; i < count; i++)
        if (table->keys[i] == key) return table->values[i];
    return -1;
}

API void ID_add(struct ID *table, long key) {
    LOCK(table);
    int count = atomic_load_explicit(&table->count, memory_order_relaxed), at = 0;
    while (at < count && table->keys[at] != key) at++;
    if (at == count) {
        table->keys[at] = key, table->values[at] = 3 * key;
        if (VARIANT(1)) table->count++;
        else atomic_store_explicit(&table->count, count + 1, memory_order_release);
    }
    UNLOCK(table);
}

static void ID_step(int role, long round) {
    long key = round % 32 + (VARIANT(2) ? 32 * role : 0);
    if (VARIANT(3) ? ID_find(&ID, key) < 0 : round < 32) ID_add(&ID, key);
    assert(ID_find(&ID, key) == 3 * key);
}

static long ID_result(void) { return ID.count; }
