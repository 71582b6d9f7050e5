// Two threads take two mutexes in opposite orders. `app N` does so N times.
#include <pthread.h>
#include <stdlib.h>

static pthread_mutex_t routes_lock = PTHREAD_MUTEX_INITIALIZER, peers_lock = PTHREAD_MUTEX_INITIALIZER;
static long routes, peers, rounds = 2;

static void *add_routes(void *unused)
{
    for (long i = 0; i < rounds; i++) {
        pthread_mutex_lock(&routes_lock);
        routes++;
        pthread_mutex_lock(&peers_lock);
        peers++;
        pthread_mutex_unlock(&peers_lock);
        pthread_mutex_unlock(&routes_lock);
    }
    return unused;
}

int main(int argc, char **argv)
{
    pthread_t router;
    if (argc > 1)
        rounds = atol(argv[1]);
    pthread_create(&router, 0, add_routes, 0);
    for (long i = 0; i < rounds; i++) {
        pthread_mutex_lock(&peers_lock);
        peers--;
        pthread_mutex_lock(&routes_lock);
        routes--;
        pthread_mutex_unlock(&routes_lock);
        pthread_mutex_unlock(&peers_lock);
    }
    pthread_join(router, 0);
    return routes || peers;
}
