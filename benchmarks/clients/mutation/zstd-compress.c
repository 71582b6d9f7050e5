/* Tests zstd's multithreaded compression: three jobs on two workers give a frame that expands to the input. */
#include <assert.h>
#include <string.h>

#include "zstd.h"

static char input[3 * 1024], packed[4096], expanded[sizeof input];

int main(void) {
  for (int job = 0; job < 3; job++) memset(input + job * 1024, 'a' + job, 1024);
  ZSTD_CCtx *context = ZSTD_createCCtx();
  ZSTD_CCtx_setParameter(context, ZSTD_c_compressionLevel, 1);
  ZSTD_CCtx_setParameter(context, ZSTD_c_nbWorkers, 2);
  ZSTD_CCtx_setParameter(context, ZSTD_c_jobSize, 1024);
  ZSTD_CCtx_setParameter(context, ZSTD_c_checksumFlag, 1);
  size_t size = ZSTD_compress2(context, packed, sizeof packed, input, sizeof input);
  assert(!ZSTD_isError(size));
  ZSTD_freeCCtx(context);
  assert(ZSTD_decompress(expanded, sizeof expanded, packed, size) == sizeof input && !memcmp(input, expanded, sizeof input));
  return 0;
}
