/* Threads allocate and free objects of several kinds during collections, with weak links and finalizers. A new object is clear,
   one in use keeps its contents, and none is finalized twice or while it is in use. */
#define GC_THREADS
#include <gc.h>
#include <stdatomic.h>

#include "load.h"

enum { WAVES = 4500, OBJECTS = 32 };
enum { IN_USE, DROPPED, FINALIZED };

static atomic_char states[THREADS * WAVES * OBJECTS];
static atomic_int finalized;

static void finalize(void *object, void *stamp) {
  CHECK(*(long *)object == (long)stamp && atomic_exchange(&states[(long)stamp], FINALIZED) == DROPPED);
  finalized++;
}

static void *allocate(void *number) {
  void **links = calloc(OBJECTS, sizeof *links);
  CHECK(links);
  for (int wave = 0; wave < WAVES; wave++) {
    long *objects[OBJECTS], stamp = ((long)number * WAVES + wave) * OBJECTS;
    for (int i = 0; i < OBJECTS; i++) {
      size_t size = i < 2 ? 5000 : i < 8 ? 600 : 48;
      CHECK((objects[i] = (i % 4 == 3 ? GC_malloc_uncollectable : GC_malloc)(size)) && *objects[i] == 0);
      *objects[i] = stamp + i;
      links[i] = objects[i];
      if (i % 2 == 0) CHECK(GC_general_register_disappearing_link(&links[i], objects[i]) == GC_SUCCESS);
      if (i % 8 == 6) GC_register_finalizer(objects[i], finalize, (void *)(stamp + i), NULL, NULL);
    }
    for (int i = 0; i < OBJECTS; i++) {
      if (i % 2 == 0) CHECK(GC_unregister_disappearing_link(&links[i]) == 1);
      CHECK(*objects[i] == stamp + i && links[i] == objects[i]);
      states[stamp + i] = DROPPED;
      GC_reachable_here(objects[i]);
      if (i % 2) GC_free(objects[i]);
    }
  }
  free(links);
  return NULL;
}

int main(void) {
  GC_INIT();
  CHECK(GC_expand_hp(4 << 20));
  in_threads(allocate);
  GC_gcollect();
  GC_invoke_finalizers();
  /* A conservative collector may keep some garbage. */
  CHECK(finalized > THREADS * WAVES * OBJECTS / 8 * 0.9);
}
