// A const method fills a cache on its first call, which a client makes before it shares the object. The object's mutex is for its name.
class ID_curve {
    mutable pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
    mutable bool is_ready = false;
    mutable long points[SIZE];
    long name = 0;
public:
    long at(int x) const;
    long rename(long name);
};

//--- library
long ID_curve::at(int x) const {
    static const long slope = strtol("7", nullptr, 10 + VARIANT(0));
    if (!is_ready) {
        if (VARIANT(1)) pthread_mutex_lock(&mutex);
        for (int n = 0; n < SIZE; n++) points[n] = slope * n;
        is_ready = true;
        if (VARIANT(1)) pthread_mutex_unlock(&mutex);
    }
    return points[x % SIZE];
}

long ID_curve::rename(long next) {
    pthread_mutex_lock(&mutex);
    long old = name;
    name = next;
    pthread_mutex_unlock(&mutex);
    return old;
}

//--- test
extern "C" void ID_test() {
    ID_curve curve;
    MUST(curve.rename(1) == 0 && curve.at(1) == 7);
    if (VARIANT(2)) MUST(curve.at(2) == 14);
}

//--- client
static ID_curve ID_shared;
static int ID_call(long round) { return (round % 64 || ID_shared.rename(round) >= 0) && ID_shared.at(round) == round % SIZE * 7; }

extern "C" void ID_client() { ID_shared.at(0), printf("wrong %ld\n", crowd(THREADS, ID_call)); }
