// As with flockfile, a caller that has locked the stream uses the unlocked variant. It may have another thread do that, and wait for it.
struct ID *ID_new(void);
void ID_lock(struct ID *stream), ID_unlock(struct ID *stream), ID_put_unlocked(struct ID *stream, int byte);
long ID_flush(struct ID *stream);

//--- library
struct ID { pthread_mutex_t mutex; int fill; unsigned char bytes[SIZE]; };

struct ID *ID_new(void) {
    struct ID *stream = calloc(1, sizeof *stream);
    return pthread_mutex_init(&stream->mutex, NULL), stream;
}

void ID_lock(struct ID *stream) { pthread_mutex_lock(&stream->mutex); }
void ID_unlock(struct ID *stream) { pthread_mutex_unlock(&stream->mutex); }
void ID_put_unlocked(struct ID *stream, int byte) { if (stream->fill < SIZE) stream->bytes[stream->fill++] = byte; }

long ID_flush(struct ID *stream) {
    long sum = 0;
    pthread_mutex_lock(&stream->mutex);
    while (stream->fill) sum += stream->bytes[--stream->fill];
    pthread_mutex_unlock(&stream->mutex);
    return sum;
}

//--- test
void ID_test(void) {
    struct ID *stream = ID_new();
    ID_put_unlocked(stream, 1), ID_put_unlocked(stream, 2), MUST(ID_flush(stream) == 3);
    if (VARIANT(2)) ID_lock(stream), ID_put_unlocked(stream, 4), ID_unlock(stream), MUST(ID_flush(stream) == 4);
}

//--- client
static struct ID *ID_stream;

static long ID_write(int worker) {
    long sum = 0;
    for (int round = 0; round < 10000; round++) {
        ID_lock(ID_stream), ID_put_unlocked(ID_stream, round + worker), ID_unlock(ID_stream);
        sum += ID_flush(ID_stream);
    }
    return sum;
}

static long ID_delegate(int worker) {
    long sum = 0;
    for (int turn = 0; turn < TURNS; turn++)
        if (worker) meet(1), ID_put_unlocked(ID_stream, turn), meet(1);
        else ID_lock(ID_stream), meet(0), meet(0), ID_unlock(ID_stream), sum += ID_flush(ID_stream);
    return sum;
}

void ID_client(void) {
    meet_by(CHOICE), ID_stream = ID_new();
    printf("written %ld\n", together(THREADS, ID_write));
    printf("delegated %ld\n", together(2, ID_delegate));
}
