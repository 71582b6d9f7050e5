/* Each thread reads back the expression of its own parser. */
#include <muParserDLL.h>

#include "rounds.h"

static const char *const expressions[THREADS] = {"1+2", "3*4", "5-6", "7/8"};
static muParserHandle_t parsers[THREADS];

/* The parser may append a space. */
static void read_back(long thread) { CHECK(strncmp(mupGetExpr(parsers[thread]), expressions[thread], 3) == 0); }

int main(void) {
  for (long i = 0; i < THREADS; i++) {
    parsers[i] = mupCreate(muBASETYPE_FLOAT);
    mupSetExpr(parsers[i], expressions[i]);
  }
  repeat(read_back, 1000000);
}
