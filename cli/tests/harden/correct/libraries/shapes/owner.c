// Only a list's owner changes it, under the mutex. So the owner reads it without the mutex, and other threads with it.
struct ID *ID_new(void);
void ID_push(struct ID *list, long value);
long ID_sum(struct ID *list), ID_owner_visit(struct ID *list, long (*visit)(long value));

//--- library
struct ID { pthread_mutex_t mutex; int length; long visits, values[SIZE]; };

struct ID *ID_new(void) {
    struct ID *list = calloc(1, sizeof *list);
    return pthread_mutex_init(&list->mutex, NULL), list;
}

void ID_push(struct ID *list, long value) {
    pthread_mutex_lock(&list->mutex);
    if (list->length == SIZE) list->length = 0;
    list->values[list->length++] = value;
    pthread_mutex_unlock(&list->mutex);
}

long ID_sum(struct ID *list) {
    long sum = 0;
    pthread_mutex_lock(&list->mutex);
    for (int n = 0; n < list->length; n++) sum += list->values[n];
    pthread_mutex_unlock(&list->mutex);
    return sum;
}

long ID_owner_visit(struct ID *list, long (*visit)(long)) {
    long result = visit(list->values[list->length - 1]);
    if (VARIANT(2)) list->visits++;
    return result + list->values[list->length - 1] + list->visits;
}

//--- test
static long ID_same(long value) { return value; }

void ID_test(void) {
    struct ID *list = ID_new();
    ID_push(list, 2), MUST(ID_owner_visit(list, ID_same) >= 4);
    ID_push(list, 3), MUST(ID_sum(list) == 5);
}

//--- client
static struct ID *ID_list;
static long ID_show(long value) { return meet(0), meet(0), value; }

static long ID_work(int worker) {
    long sum = 0;
    for (int turn = 0; turn < TURNS; turn++)
        if (worker) meet(1), sum += ID_sum(ID_list), meet(1);
        else ID_push(ID_list, turn), sum += ID_owner_visit(ID_list, ID_show);
    return sum;
}

void ID_client(void) { meet_by(CHOICE), ID_list = ID_new(), printf("sum %ld\n", together(2, ID_work)); }
