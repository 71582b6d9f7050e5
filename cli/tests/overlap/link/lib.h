struct link;
struct link *link_open(int fd, void (*on_closed)(void *), void *arg);
int link_send(struct link *link, char command);
void link_destroy(struct link *link);
