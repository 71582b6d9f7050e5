// Code 0 gives a constant, in any thread. The text of another code lasts until the next such call, as with strerror.
const char *ID_describe(int code, const char **end);

//--- library
static char ID_text[8 + SIZE];

const char *ID_describe(int code, const char **end) {
    const char *text = "fine";
    if (code) {
        int length = 0;
        if (VARIANT(0)) memset(ID_text, 0, sizeof ID_text);
        for (; code; code /= 10) ID_text[length++] = '0' + code % 10;
        ID_text[length] = 0;
        text = ID_text;
    }
    for (*end = text; **end;) ++*end;
    return VARIANT(1) ? NULL : text;
}

//--- test
void ID_test(void) {
    const char *end;
    ID_describe(0, &end), MUST(end[-1] == 'e');
    ID_describe(42, &end), MUST(end[-1] == '4');
    ID_describe(317, &end), MUST(end[-1] == '3');
}

//--- client
static const char *ID_end;
static int ID_call(long round) { const char *end; return ID_describe(0, &end), end[-1] == 'e'; }
static long ID_fail(int worker) { return ID_describe(1234, &ID_end), 0; }

void ID_client(void) {
    long wrong = crowd(THREADS, ID_call);
    together(1, ID_fail);
    wrong += crowd(THREADS, ID_call);
    printf("wrong %ld, text '%.4s'\n", wrong, ID_end - 4);
}
