/* Correct. The caller owns the structure; it has a worker, a call that may fail under contention, and calls that must not be made. */
#include <pthread.h>

typedef struct {
    pthread_mutex_t mutex;
    pthread_cond_t changed;
    pthread_t worker;
    int pending, done, stopped;
} spool;

struct printer;

int spool_start(spool *s);
void spool_stop(spool *s);
void spool_submit(spool *s);
int spool_try_submit(spool *s);
int spool_pending(spool *s);
int spool_save(spool *s, const char *path);
void spool_attach(spool *s, struct printer *printer);
void spool_purge(spool *s);
void spool_notify(spool *s);
int spool_listen(spool *s);
int spool_escape(spool *s);
