// A matcher keeps its last pattern, which a null pattern stands for. Any threads may use that one while nobody sets another.
int ID_count(const char *pattern, const char *text);

//--- library
static struct { int length; char letters[SIZE]; } ID_last;

int ID_count(const char *pattern, const char *text) {
    if (pattern) {
        int length = 0;
        if (VARIANT(0)) memset(&ID_last, 0, sizeof ID_last);
        for (; pattern[length] && length < SIZE; length++) ID_last.letters[length] = pattern[length];
        ID_last.length = length;
    }
    int count = 0;
    for (; *text; text++)
        for (int n = 0; n < ID_last.length; n++) count += *text == ID_last.letters[n];
    return count;
}

//--- test
void ID_test(void) {
    MUST(ID_count("a", "banana") == 3);
    if (VARIANT(1)) MUST(ID_count("bn", "banana") == 3);
}

//--- client
static long ID_set(int worker) { return ID_count("sp", ""); }
static int ID_call(long round) { return ID_count(NULL, "mississippi") == 6; }

void ID_client(void) {
    VARIANT(2) ? together(1, ID_set) : ID_set(0);
    printf("wrong %ld\n", crowd(THREADS, ID_call));
}
