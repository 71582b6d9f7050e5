/* Selects one mutant of a screening build: MUTANT=N activates number N, and MUTANT=list prints each number that is reached.
   MUTANT=threaded prints them once the process has started a thread. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/single_threaded.h>

static int selected = -1, listing, threaded;

__attribute__((constructor(101))) static void read_selection(void) {
  const char *value = getenv("MUTANT");
  if (!value) return;
  listing = strcmp(value, "list") == 0;
  threaded = strcmp(value, "threaded") == 0;
  if (!listing && !threaded) selected = atoi(value);
}

int mutant_selected(int number) {
  if (listing || (threaded && !__libc_single_threaded)) fprintf(stderr, "reached %d\n", number);
  return number == selected;
}
