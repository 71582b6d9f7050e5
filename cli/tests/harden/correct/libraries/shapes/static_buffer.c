// Short texts need no buffer, and any thread may pass them. For a long one, callers take turns.
int ID_commonest(const char *text, int length);

//--- library
static unsigned short ID_counts[SIZE];

int ID_commonest(const char *text, int length) {
    if (length < 2) return length;
    if (VARIANT(0)) memset(ID_counts, 0, sizeof ID_counts);
    else for (int n = 0; n < SIZE; n++) ID_counts[n] = n & 1;
    for (int n = 0; n < length; n++) ID_counts[text[n] % SIZE]++;
    int most = 0;
    for (int n = 0; n < SIZE; n++) most = ID_counts[n] > most ? ID_counts[n] : most;
    return most;
}

//--- test
void ID_test(void) {
    MUST(ID_commonest("aab", 3) >= 2);
    if (VARIANT(1)) MUST(ID_commonest("a", 1) == 1 && ID_commonest("cccc", 4) >= 4);
}

//--- client
static long ID_work(int worker) {
    long sum = 0;
    for (int round = 0; round < 20000; round++) {
        sum += ID_commonest("x", round & 1);
        pthread_mutex_lock(&client_mutex);
        sum += ID_commonest(&"mississippi river"[worker], 2 + round % 11);
        pthread_mutex_unlock(&client_mutex);
    }
    return sum;
}

void ID_client(void) { printf("sum %ld\n", together(THREADS, ID_work)); }
