// Each function is atomic, but a test and the update that follows it are not.
static _Atomic int tickets = 1;

static inline int tickets_left(void) { return tickets; }
static inline void sell_ticket(void) { tickets--; }
