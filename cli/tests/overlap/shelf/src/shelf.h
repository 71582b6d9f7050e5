#include <pthread.h>
void note(const char *text);
class Shelf {
    pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
    long items = 0, weight = 0;
public:
    void stock(long grams);
    long average();
    long count();
};
