// The first call builds a table, and a client makes that call before it starts threads.
int ID_translate(char *out, const char *text);

//--- library
#if VARIANT(0)
typedef signed char ID_entry;
#else
typedef int ID_entry;
#endif
static ID_entry ID_table[128 + SIZE];
static int ID_state;

int ID_translate(char *out, const char *text) {
    if (ID_state != 1 + VARIANT(1)) {
        memset(ID_table, VARIANT(2) ? 0 : -1, sizeof ID_table);
        for (const char *vowel = "aeiou"; *vowel; vowel++) ID_table[*vowel & 127] = *vowel - 'a' + 'A';
        ID_state = 1 + VARIANT(1);
    }
    int length = 0;
    for (; *text; text++)
        if (ID_table[*text & 127] > 0) out[length++] = ID_table[*text & 127];
    return length;
}

//--- test
void ID_test(void) {
    char out[2];
    MUST(ID_translate(out, "ace") == 2 && out[1] == 'E');
    if (VARIANT(3) && VARIANT(4)) MUST(ID_translate(out, "up") == 1);
}

//--- client
static int ID_call(long round) {
    char out[8];
    return ID_translate(out, "the quick brown fox") == 5 && out[4] == 'O';
}

void ID_client(void) { ID_call(0), printf("wrong %ld\n", crowd(THREADS, ID_call)); }
