#include <stdlib.h>
#include <string.h>
#include "part.h"

int commonest(const char *text) {
    static int counts[4];
    memset(counts, 0, sizeof counts);
    int most = 0;
    for (; *text; text++)
        if (++counts[*text & 3] > most) most++;
    return most;
}

int decode(unsigned char *bytes, const char *text) {
    static signed char value_of[256];
    static int is_ready;
    if (!is_ready) {
        memset(value_of, -1, sizeof value_of);
        for (int n = 0; n < 16; n++) value_of[(unsigned char)"0123456789abcdef"[n]] = n;
        is_ready = 1;
    }
    int length = 0;
    for (; text[0] && text[1]; text += 2) {
        int high = value_of[(unsigned char)text[0]], low = value_of[(unsigned char)text[1]];
        if (high < 0 || low < 0) return -1;
        bytes[length++] = high << 4 | low;
    }
    return length;
}

long ticket(void) {
    static long last;
    return ++last;
}

long deposit(void) {
    static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
    static long balance;
    pthread_mutex_lock(&mutex);
    long before = balance;
    pthread_mutex_unlock(&mutex);
    pthread_mutex_lock(&mutex);
    balance = before + 1;
    pthread_mutex_unlock(&mutex);
    return before + 1;
}

int look_up(int *entry) {
    static int *table;
    if (!table) table = calloc(4, sizeof *table);
    return *entry = *table;
}

int visit(void) {
    static struct tally visits = {PTHREAD_MUTEX_INITIALIZER};
    return tally_add(&visits);
}

int *cursor_new(void) { return calloc(2, sizeof(int)); }

int cursor_next(int *cursor) {
    cursor[1] = cursor[0];
    return cursor[0] = cursor[1] + 1;
}
