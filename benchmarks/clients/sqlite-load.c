// sqlite-load THREADS ROWS: the threads share ROWS insertions and lookups. Each has a database of its own in memory, and copies every
// tenth row to a connection that all of them use.
#include <assert.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>

#include "sqlite3.h"

static sqlite3 *common;
static int rows;

static sqlite3 *create(void) {
  sqlite3 *db;
  assert(sqlite3_open(":memory:", &db) == SQLITE_OK);
  assert(sqlite3_exec(db, "CREATE TABLE t(n, word); CREATE INDEX i ON t(n)", NULL, NULL, NULL) == SQLITE_OK);
  return db;
}

static void *work(void *unused) {
  sqlite3 *own = create();
  for (int row = 0; row < rows; row++) {
    char text[128];
    snprintf(text, sizeof text, "INSERT INTO t VALUES(%d, 'word'); SELECT word FROM t WHERE n = %d", row, row / 2);
    assert(sqlite3_exec(own, text, NULL, NULL, NULL) == SQLITE_OK);
    assert(row % 10 != 9 || sqlite3_exec(common, text, NULL, NULL, NULL) == SQLITE_OK);
  }
  assert(sqlite3_total_changes(own) == rows);
  sqlite3_close(own);
  return unused;
}

int main(int argc, char **argv) {
  assert(argc == 3);
  int count = atoi(argv[1]);
  rows = atoi(argv[2]) / count;
  common = create();
  pthread_t threads[count];
  for (int t = 0; t < count; t++) pthread_create(&threads[t], NULL, work, NULL);
  for (int t = 0; t < count; t++) pthread_join(threads[t], NULL);
  assert(sqlite3_total_changes(common) == rows / 10 * count);
  return sqlite3_close(common);
}
