#include <stdio.h>

int free_seats(void);

int main(void) { printf("%d free\n", free_seats()); }
