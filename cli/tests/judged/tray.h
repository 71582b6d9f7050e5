/* A queue of two notes, without an object. */
struct note { int number; void *payload; };
struct sink { int (*write)(int); };

void tray_put(const struct note *note);
void tray_take(struct note *note);
int tray_length(void);
const char *tray_state(void);
int tray_report(struct sink *sink);
void tray_dump(void);
