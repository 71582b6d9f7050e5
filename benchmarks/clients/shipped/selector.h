/* Ends each mutated file of a screening build. MUTANT=N activates number N. Without MUTANT, each number is printed when it is first
   reached. Unlike ../mutation/selector.c, it needs no change to a package's link commands. */
#ifndef MUTANT_SELECTOR_H
#define MUTANT_SELECTOR_H
#include <stdio.h>
#include <stdlib.h>

__attribute__((weak)) int mutant_selected(int number) {
  static int selected = -2;
  static char reached[1 << 14];
  if (selected == -2) selected = getenv("MUTANT") ? atoi(getenv("MUTANT")) : -1;
  if (selected == -1 && !reached[number]) reached[number] = 1, fprintf(stderr, "reached %d\n", number), fflush(stderr);
  return number == selected;
}
#endif
