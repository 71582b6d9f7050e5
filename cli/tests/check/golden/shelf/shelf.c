/* `drain` and `refill` forget the mutex, and `ticket` has none. Stored files depend on this text. */
#include <pthread.h>
static struct shelf { pthread_mutex_t mutex; long top, moves; } shelf = {PTHREAD_MUTEX_INITIALIZER};
static long tickets, stubs;
#define LOCKED(code) pthread_mutex_lock(&shelf.mutex); code; pthread_mutex_unlock(&shelf.mutex)
void put(void) { LOCKED(shelf.top++; shelf.moves++); }
long top(void) { LOCKED(long own = shelf.top); return own; }
void drain(void) { shelf.top--; shelf.moves++; }
void refill(void) { shelf.top += 2; }
long ticket(void) { return ++tickets + ++stubs; }
