// Every part of a generated library begins with this.
#include <errno.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define VARIANT(bit) (CHOICE >> (bit) & 1)
#define MUST(condition) ((condition) ? (void)0 : abort())
