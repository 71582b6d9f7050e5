/* Without an argument a test with one thread. `host shelf` and `host tickets` are loads that lose updates. */
#include <pthread.h>
enum { ROUNDS = 2000000 };
void put(void), drain(void), refill(void);
long top(void), ticket(void);
static void *shelve(void *unused) { for (int n = 0; n < ROUNDS / 10; n++) put(), refill(), drain(), drain(), drain(); return unused; }
static void *queue(void *unused) { for (int n = 0; n < ROUNDS; n++) ticket(); return unused; }
int main(int count, char **words) {
    if (count == 1) return put(), top() != 1;
    void *(*work)(void *) = *words[1] == 's' ? shelve : queue;
    pthread_t other;
    pthread_create(&other, 0, work, 0), work(0), pthread_join(other, 0);
    return work == shelve ? top() != 0 : ticket() != 4L * ROUNDS + 2;
}
