/* One thread adds and removes the only record of a table, while the others list the table. */
#include <rtrlib/rtrlib.h>

#include "rounds.h"

static struct pfx_table table;
static struct pfx_record record = {.asn = 64496, .min_len = 24, .max_len = 24};

static void visit(const struct pfx_record *listed, void *unused) { CHECK(listed->asn == record.asn); }

static void change_or_list(long thread) {
  if (thread == 0) {
    CHECK(pfx_table_add(&table, &record) == PFX_SUCCESS);
    CHECK(pfx_table_remove(&table, &record) == PFX_SUCCESS);
  } else {
    pfx_table_for_each_ipv4_record(&table, visit, NULL);
  }
}

int main(void) {
  pfx_table_init(&table, NULL);
  CHECK(lrtr_ip_str_to_addr("192.0.2.0", &record.prefix) == 0);
  repeat(change_or_list, 500000);
}
