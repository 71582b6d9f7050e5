#include "shelf.h"
#include <stdio.h>
static long notes;
void note(const char *text) { printf("%ld %s\n", ++notes, text); }
void Shelf::stock(long grams) { items++, weight += grams; }
long Shelf::average() { pthread_mutex_lock(&mutex); long result = items ? weight / items : 0; pthread_mutex_unlock(&mutex); return result; }
long Shelf::count() { pthread_mutex_lock(&mutex); long result = items; pthread_mutex_unlock(&mutex); return result; }
