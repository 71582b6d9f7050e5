// A message belongs to its sender, then to the queue, and then to its receiver. Only the queue's accesses hold the mutex.
struct ID_message { struct ID_message *next; long value, hops; };
static struct ID { pthread_mutex_t mutex; pthread_cond_t filled; struct ID_message *first; } ID = {
    PTHREAD_MUTEX_INITIALIZER, PTHREAD_COND_INITIALIZER};
static atomic_long ID_sum;

API void ID_send(struct ID *queue, long value) {
    struct ID_message *message = calloc(1, sizeof *message);
    message->value = value;
    if (VARIANT(0)) message->hops++;
    LOCK(queue);
    message->hops++, message->next = queue->first, queue->first = message;
    if (VARIANT(1)) pthread_cond_signal(&queue->filled);
    UNLOCK(queue);
    if (!VARIANT(1)) pthread_cond_broadcast(&queue->filled);
}

API long ID_receive(struct ID *queue) {
    LOCK(queue);
    while (!queue->first) pthread_cond_wait(&queue->filled, MUTEX(queue));
    struct ID_message *message = queue->first;
    queue->first = message->next, message->hops++;
    UNLOCK(queue);
    if (VARIANT(2)) message->next = NULL, message->hops++;
    long value = message->value * message->hops;
    free(message);
    return value;
}

static void ID_step(int role, long round) {
    if (role == 0 || VARIANT(3)) ID_send(&ID, round);
    if (role == 1 || VARIANT(3)) ID_sum += ID_receive(&ID);
}

static long ID_result(void) { return ID_sum; }
