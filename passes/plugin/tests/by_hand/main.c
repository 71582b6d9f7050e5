// Runs the region in each way. It has a function of its own with a name of libc's, and calls libc before the runtime has started.
#include <stdio.h>
void region(int way);
long send(long value) { return value - 21; }
static void early(void) { printf("%.1f\n", 0.5); }
__attribute__((used, section(".preinit_array"))) static void (*start)(void) = early;
int main(void) {
  for (int way = 0; way < 6; way++) region(way);
  return send(21);
}
