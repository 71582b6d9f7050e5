struct Trial { virtual bool body() = 0; int start(const char *name); };
