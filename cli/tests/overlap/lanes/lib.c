/* Each worker passes its own number, and so has a lane of its own. */
static struct lane { _Alignas(128) long steps; long inputs, total; } lanes[16];
void lane_run(int worker, long *value, long (*exchange)(long)) {
    struct lane *own = &lanes[worker];
#ifdef CARRIES
    long before = own->total;
    *value = exchange(*value);
    own->total = before + *value;
#else
    own->steps++, own->inputs += *value;
    *value = exchange(*value);
    own->total += *value;
#endif
}
