#include <pthread.h>
struct label *label_new(void); unsigned label_close(struct label *);
enum { EACH = 3000000 };
static void *print(void *arg) { for (int i = 0; i < EACH; i++) label_close(label_new()); return arg; }
int main(void) {
    pthread_t t[4];
    for (int i = 0; i < 4; i++) pthread_create(&t[i], 0, print, 0);
    for (int i = 0; i < 4; i++) pthread_join(t[i], 0);
    return label_close(label_new()) != 4 * EACH;
}
