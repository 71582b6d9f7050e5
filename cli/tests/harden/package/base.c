int base_version(void) { return 1; }
