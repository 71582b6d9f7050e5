// The test of pump.c.
void *pump_open(void), pump_close(void *);
int main(void) { for (int n = 0; n < 2; n++) pump_close(pump_open()); }
