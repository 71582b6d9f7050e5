// A dispatcher unlocks around a callback. That calls back in, and in the long run it may wait for a thread that does.
static struct ID { pthread_mutex_t mutex; long active, finished, notes; } ID = {PTHREAD_MUTEX_INITIALIZER};

API void *ID_note(void *argument) {
    struct ID *bus = argument;
    LOCK(bus);
    bus->notes++;
    UNLOCK(bus);
    return NULL;
}

API void ID_dispatch(struct ID *bus, void *(*callback)(void *)) {
    LOCK(bus);
    bus->active++;
    UNLOCK(bus);
    if (callback) callback(bus);
    LOCK(bus);
    bus->active--, bus->finished++;
    UNLOCK(bus);
}

static void *ID_nest(void *bus) { return ID_dispatch(bus, ID_note), NULL; }

static void *ID_delegate(void *bus) {
    pthread_t helper;
    if (pthread_create(&helper, NULL, VARIANT(0) ? ID_nest : ID_note, bus)) abort();
    return pthread_join(helper, NULL), NULL;
}

static void ID_step(int role, long round) {
    if (round % 5000 == 2 && (role || VARIANT(1))) ID_dispatch(&ID, ID_delegate);
    else if (round < 2 && VARIANT(2)) ID_dispatch(&ID, NULL);
    else ID_dispatch(&ID, VARIANT(3) ? ID_nest : ID_note);
}

static long ID_result(void) { return assert(ID.active == 0), ID.finished + ID.notes; }
