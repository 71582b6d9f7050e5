void *board_new(void), board_post(void *, void (*)(void *), void *), board_work(void *);
static void count(void *n) { ++*(int *)n; }
int main(void) {
    int n = 0;
    void *b = board_new();
    board_post(b, count, &n), board_work(b), board_post(b, count, &n), board_work(b);
    return n != 2;
}
