struct bus *bus_new(void);
void bus_listen(struct bus *, void (*)(long *), long *), bus_post(struct bus *, int), bus_drain(struct bus *), bus_free(struct bus *);
