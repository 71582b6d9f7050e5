/* Tests of memcached's item store, called as its workers call it: no update is lost, and the hash table, the LRU lists, the slab
   allocator and the statistics agree at the end. */
#include <stdlib.h>
#include <string.h>

#include "memcached.h"
#include "together.h"

static _Thread_local conn *connection;
static logger silent;

static conn *self(void) {
  if (!connection) {
    connection = calloc(1, sizeof *connection);
    connection->thread = calloc(1, sizeof *connection->thread);
    pthread_mutex_init(&connection->thread->stats.mutex, NULL);
    connection->thread->l = &silent;
    pthread_setspecific(logger_key, &silent);
  }
  return connection;
}

static void set(char *key) {
  conn *c = self();
  item *it = item_alloc(key, 1, 0, 0, 3);
  assert(it);
  memcpy(ITEM_data(it), "1\r\n", 3);
  assert(store_item(it, NREAD_SET, c) == STORED);
  item_remove(it);
}

/* The value, or 0 if there is none. */
static int get(const char *key) {
  item *it = item_get(key, 1, self(), DO_UPDATE);
  if (!it) return 0;
  int value = *ITEM_data(it) - '0';
  item_remove(it);
  return value;
}

static void delete(const char *key) {
  item *it = item_get(key, 1, self(), DONT_UPDATE);
  if (!it) return;
  item_unlink(it);
  item_remove(it);
}

static void increment_a(void) {
  char text[INCR_MAX_STORAGE_LEN];
  assert(add_delta(self(), "a", 1, true, 1, text, NULL) == OK);
}

static void touch_a(void) {
  item *it = item_touch("a", 1, 0, self());
  assert(it);
  item_remove(it);
}

static void count_requests(void) {
  stats_prefix_record_set("p:a", 3);
  stats_prefix_record_get("p:a", 3, true);
  stats_prefix_record_delete("p:a", 3);
}

static void get_a(void) { assert(get("a") == 1); }
static void set_a(void) { set("a"); }
static void set_c(void) { set("c"); }
static void set_d(void) { set("d"); }
static void delete_a(void) { delete("a"); }
static void delete_b(void) { delete("b"); }

static void expect_items(unsigned count) {
  unsigned per_page, available = slabs_available_chunks(1, NULL, &per_page);
  assert(!!get("a") + !!get("b") + !!get("c") + !!get("d") == count);
  assert(stats_state.curr_items == count && do_get_lru_size(1 | HOT_LRU) == count && per_page - available == count);
}

int main(int argc, char **argv) {
  settings = (struct settings){.use_cas = true, .chunk_size = 48, .item_size_max = 1024, .slab_page_size = 1024,
                               .slab_chunk_size_max = 512, .slab_reassign = true, .lru_segmented = true};
  pthread_key_create(&logger_key, NULL);
  hash_init(MURMUR3_HASH);
  assoc_init(12);
  stats_prefix_init(':');
  slabs_init(1 << 20, 2, false, NULL, NULL, false);
  memcached_thread_init(0, NULL);
  set("a");
  set("b");
  const char *test = argv[1];
  if (!strcmp(test, "get")) together(get_a, touch_a), delete_a(), expect_items(1);
  if (!strcmp(test, "replace")) together(get_a, set_a), expect_items(2);
  if (!strcmp(test, "delete")) together(delete_a, delete_b), expect_items(0);
  if (!strcmp(test, "delete-twice")) together(delete_a, delete_a), expect_items(1);
  if (!strcmp(test, "set")) {
    together(set_c, set_d);
    expect_items(4);
    assert(get_cas_id() == 5);
  }
  if (!strcmp(test, "increment")) {
    together(increment_a, increment_a);
    expect_items(2);
    assert(get("a") == 3);
  }
  if (!strcmp(test, "prefix")) {
    together(count_requests, count_requests);
    PREFIX_STATS *counts = stats_prefix_find("p:a", 3);
    assert(counts->num_sets == 2 && counts->num_gets == 2 && counts->num_hits == 2 && counts->num_deletes == 2);
  }
  return 0;
}
