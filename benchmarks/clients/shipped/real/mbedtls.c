/* Each thread imports a key of its own, reads it back, and destroys it. */
#include <psa/crypto.h>

#include "rounds.h"

static void use_key(long thread) {
  psa_key_attributes_t attributes = PSA_KEY_ATTRIBUTES_INIT;
  psa_set_key_type(&attributes, PSA_KEY_TYPE_RAW_DATA);
  psa_set_key_usage_flags(&attributes, PSA_KEY_USAGE_EXPORT);
  uint8_t given[32], exported[32];
  memset(given, 'a' + thread, sizeof given);
  psa_key_id_t key;
  size_t length;
  CHECK(psa_import_key(&attributes, given, sizeof given, &key) == PSA_SUCCESS);
  CHECK(psa_export_key(key, exported, sizeof exported, &length) == PSA_SUCCESS);
  CHECK(length == sizeof given && memcmp(given, exported, length) == 0);
  CHECK(psa_destroy_key(key) == PSA_SUCCESS);
}

int main(void) {
  CHECK(psa_crypto_init() == PSA_SUCCESS);
  repeat(use_key, 100000);
}
