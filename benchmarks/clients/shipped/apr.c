/* Threads make and destroy subpools of one pool, and share a buffered file. No memory is given out twice, each cleanup runs once,
   and each record is written once and read once. */
#include <apr_file_io.h>
#include <apr_general.h>
#include <apr_pools.h>

#include "load.h"

enum { WAVES = 100000, POOLS = 8, RECORDS = 800000, RECORD = 16 };

static apr_pool_t *root;
static apr_file_t *file;
static char seen[THREADS][RECORDS];

static apr_status_t count(void *cleanups) {
  ++*(int *)cleanups;
  return APR_SUCCESS;
}

static void *allocate(void *number) {
  for (int wave = 0; wave < WAVES; wave++) {
    apr_pool_t *pools[POOLS];
    long *blocks[POOLS], stamp = ((long)number * WAVES + wave) * POOLS;
    int cleanups = 0;
    for (int i = 0; i < POOLS; i++) {
      CHECK(apr_pool_create(&pools[i], root) == APR_SUCCESS && apr_pool_parent_get(pools[i]) == root);
      CHECK((blocks[i] = apr_palloc(pools[i], i == 0 ? 100000 : i * 2000)));
      *blocks[i] = stamp + i;
      apr_pool_cleanup_register(pools[i], &cleanups, count, apr_pool_cleanup_null);
    }
    for (int i = 0; i < POOLS; i++) {
      CHECK(*blocks[i] == stamp + i);
      apr_pool_destroy(pools[i]);
      CHECK(cleanups == i + 1);
    }
  }
  return NULL;
}

/* A record is a line with the letter of its thread, and its own number in as many letters as fit. */
static void format(char *record, int thread, int index) {
  record[0] = 'A' + thread;
  for (int i = 1; i < RECORD - 1; i++) record[i] = 'a' + (index >> (i - 1) % 7 * 4 & 15);
  record[RECORD - 1] = '\n';
}

static void *write_records(void *number) {
  for (int index = 0; index < RECORDS; index++) {
    char record[RECORD];
    apr_size_t size = RECORD;
    format(record, (long)number, index);
    CHECK(apr_file_write(file, record, &size) == APR_SUCCESS && size == RECORD);
    if (index % 100 == 99) CHECK(apr_file_flush(file) == APR_SUCCESS);
  }
  return NULL;
}

static void *read_records(void *number) {
  for (int turn = 0; turn < RECORDS; turn++) {
    char record[RECORD + 1], expected[RECORD];
    apr_size_t size = RECORD;
    CHECK((turn % 2 ? apr_file_gets(record, sizeof record, file) : apr_file_read(file, record, &size)) == APR_SUCCESS && size == RECORD);
    unsigned thread = record[0] - 'A', index = 0;
    for (int i = 7; i > 0; i--) index = index << 4 | (record[i] - 'a');
    CHECK(thread < THREADS && index < RECORDS && !seen[thread][index]++);
    format(expected, thread, index);
    CHECK(memcmp(record, expected, RECORD) == 0);
  }
  return NULL;
}

int main(void) {
  CHECK(apr_initialize() == APR_SUCCESS && apr_pool_create(&root, NULL) == APR_SUCCESS);
  in_threads(allocate);
  int flags = APR_FOPEN_CREATE | APR_FOPEN_READ | APR_FOPEN_WRITE | APR_FOPEN_BUFFERED | APR_FOPEN_XTHREAD;
  CHECK(apr_file_open(&file, "records", flags, APR_FPROT_OS_DEFAULT, root) == APR_SUCCESS);
  in_threads(write_records);
  apr_off_t start = 0;
  CHECK(apr_file_seek(file, APR_SET, &start) == APR_SUCCESS);
  in_threads(read_records);
  char rest;
  CHECK(apr_file_getc(&rest, file) == APR_EOF && apr_file_close(file) == APR_SUCCESS);
  apr_terminate();
}
