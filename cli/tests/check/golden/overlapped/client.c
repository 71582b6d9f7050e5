// client FUNCTION ROUNDS: two threads call a function so many times each. The one that is ahead then goes on, if the rounds are many.
#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include "part.h"

static const char *function;
static long rounds;
static int *cursor;
static struct tally tally = {PTHREAD_MUTEX_INITIALIZER};
static _Atomic int behind = 2;

static int is(const char *name) { return !strcmp(function, name); }

static void *counts(void *unused) {
    if (is("visit")) return (void *)(long)visit();
    return (void *)(is("ticket") ? ticket() : is("deposit") ? deposit() : is("cursor_next") ? cursor_next(cursor) : tally_add(&tally));
}

static void *decodes(void *unused) {
    unsigned char bytes[16];
    for (long round = 1; round <= rounds || (rounds > 1 && behind); behind -= round++ == rounds)
        assert(decode(bytes, "c0fe0123456789abcdef0123456789ab") == 16 && bytes[1] == 0xfe);
    return unused;
}

static void *weighs(void *unused) {
    for (long round = 1; round <= rounds || (rounds > 1 && behind); behind -= round++ == rounds)
        assert(rounds > 1 ? commonest("aaaabbbbccccddddaaaabbbbccccdddda") == 9 : commonest("aa") == 2);
    return unused;
}

int main(int count, char **words) {
    function = words[1], rounds = atol(words[2]), cursor = cursor_new();
    void *(*work)(void *) = is("decode") ? decodes : is("commonest") ? weighs : counts, *theirs;
    unsigned char byte;
    pthread_t thread;
    decode(&byte, "00");
    pthread_create(&thread, NULL, work, NULL);
    void *ours = work(NULL);
    pthread_join(thread, &theirs);
    assert(work != counts || ours != theirs);
}
