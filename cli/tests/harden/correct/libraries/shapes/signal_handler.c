// An async-signal-safe function with a static buffer, for one caller at a time. The client's signals interrupt new threads in malloc.
int ID_format(char *text, unsigned long value);

//--- library
static char ID_digits[20 + SIZE];

int ID_format(char *text, unsigned long value) {
    int count = 0, length = 0;
    if (VARIANT(0)) memset(ID_digits, 0, sizeof ID_digits);
    do ID_digits[count++] = '0' + value % 10; while (value /= 10);
    while (count) text[length++] = ID_digits[--count];
    return length;
}

//--- test
void ID_test(void) {
    char text[20];
    MUST(ID_format(text, 12) == 2 && ID_format(text, 345) == 3 && text[0] == '3');
}

//--- client
static sem_t ID_started;
static _Atomic int ID_length;

static void ID_sample(int number) {
    char text[20];
    ID_length = ID_format(text, 1000 * number);
}

static void *ID_work(void *unused) {
    free(malloc(5000)), sem_post(&ID_started);
    for (void *volatile block; !ID_length;) block = malloc(5000), free(block);
    return NULL;
}

void ID_client(void) {
    long sum = 0;
    sem_init(&ID_started, 0, 0), signal(SIGPROF, ID_sample);
    for (int n = 0; n < 30; n++) {
        pthread_t thread;
        ID_length = 0, MUST(!pthread_create(&thread, NULL, ID_work, NULL));
        sem_wait(&ID_started), usleep(200), pthread_kill(thread, SIGPROF), pthread_join(thread, NULL);
        sum += ID_length;
    }
    printf("digits %ld\n", sum);
}
