// Two callers can get one id, unless FIXED.
static _Atomic int last;

int next_id(void) {
#ifdef FIXED
  return ++last;
#else
  return last = last + 1;
#endif
}
