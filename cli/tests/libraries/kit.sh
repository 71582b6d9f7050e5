# Builds a library whose headers compile only behind its umbrella header, and whose logger may rename a file.
mkdir include build
printf '#include <pthread.h>\n#include <stdlib.h>\n#include "parts.h"\n' >include/kit.h
cat >include/parts.h <<'END'
struct ring { _Atomic size_t at; int *slots; };
void ring_init(struct ring *r);
void ring_push(struct ring *r);
struct tally { pthread_mutex_t mutex; size_t value, notes; };
struct tally *tally_new(void);
size_t tally_next(struct tally *t);
size_t tally_note(struct tally *t);
END
cat >kit.c <<'END'
#include <stdint.h>
#include <inttypes.h>
#include "kit.h"
void complain(void);
void ring_init(struct ring *r) { r->slots = 0; r->slots = calloc(2, sizeof(int)); }
void ring_push(struct ring *r) { r->slots[r->at++ % 2] = 1; }
struct tally *tally_new(void) { return calloc(1, sizeof(struct tally)); }
size_t tally_note(struct tally *t) { *(_Atomic int *)malloc(sizeof(int)) = 1; return t->notes++; }
size_t tally_next(struct tally *t) {
    if (pthread_mutex_lock(&t->mutex)) complain();
    size_t value = t->value;
    pthread_mutex_unlock(&t->mutex);
    pthread_mutex_lock(&t->mutex);
    t->value = value + 1;
    pthread_mutex_unlock(&t->mutex);
    return value;
}
END
printf '#include <stdio.h>\nvoid complain(void) { rename("log", "log.1"); }\n' >log.c
mv ids.h include
atomfix cc -g -fPIC -shared -Iinclude -DFIXED kit.c log.c ids.c -o build/libkit.so
