// A queue runs its callbacks outside its mutex, so that other threads can post meanwhile. It first looks without the mutex whether it
// has any. The client posts only while a callback runs, and that callback waits for it.
struct ID *ID_new(void);
void ID_post(struct ID *queue, void (*run)(void)), ID_drain(struct ID *queue);

//--- library
struct ID_chore { struct ID_chore *next; void (*run)(void); };
struct ID { pthread_mutex_t mutex; struct ID_chore *head; int length; };

struct ID *ID_new(void) {
    struct ID *queue = calloc(1, sizeof *queue);
    return pthread_mutex_init(&queue->mutex, NULL), queue;
}

void ID_post(struct ID *queue, void (*run)(void)) {
    struct ID_chore *chore = malloc(sizeof *chore);
    chore->run = run;
    pthread_mutex_lock(&queue->mutex);
    chore->next = queue->head, queue->head = chore, queue->length++;
    pthread_mutex_unlock(&queue->mutex);
}

void ID_drain(struct ID *queue) {
    if (VARIANT(2) ? !queue->length : !queue->head) return;
    pthread_mutex_lock(&queue->mutex);
    struct ID_chore *chore = queue->head;
    queue->head = NULL, queue->length = 0;
    pthread_mutex_unlock(&queue->mutex);
    for (struct ID_chore *next; chore; chore = next) next = chore->next, chore->run(), free(chore);
}

//--- test
static int ID_runs;
static void ID_run(void) { ID_runs++; }

void ID_test(void) {
    struct ID *queue = ID_new();
    ID_post(queue, ID_run), ID_drain(queue);
    ID_post(queue, ID_run), ID_drain(queue);
    MUST(ID_runs == 2);
}

//--- client
static struct ID *ID_queue;
static long ID_runs;
static void ID_run(void) { meet(0), meet(0), ID_runs++; }

static long ID_work(int worker) {
    for (int turn = 0; turn < TURNS; turn++)
        if (worker) meet(1), ID_post(ID_queue, ID_run), meet(1);
        else ID_drain(ID_queue);
    return 0;
}

void ID_client(void) {
    meet_by(CHOICE), ID_post(ID_queue = ID_new(), ID_run), together(2, ID_work);
    printf("runs %ld\n", ID_runs);
}
