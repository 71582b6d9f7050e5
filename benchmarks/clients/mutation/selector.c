/* Selects one mutant of a screening build: MUTANT=N activates number N, and MUTANT=list prints each number that is reached. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static int selected = -1, listing;

__attribute__((constructor(101))) static void read_selection(void) {
  const char *value = getenv("MUTANT");
  if (value && !(listing = strcmp(value, "list") == 0)) selected = atoi(value);
}

int mutant_selected(int number) {
  if (listing) fprintf(stderr, "reached %d\n", number);
  return number == selected;
}
