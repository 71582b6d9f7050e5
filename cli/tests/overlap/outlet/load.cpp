#include <fstream>
#include "api.h"
static void *feed(void *o) { for (int i = 0; i < 100000; i++) { ((Outlet *)o)->send('a'); if (i % 16 == 0) ((Outlet *)o)->drain(); } return o; }
int main() {
    std::ofstream file("out");
    Outlet *o = stream_outlet(file);
    pthread_t t[4];
    for (int i = 0; i < 4; i++) pthread_create(&t[i], 0, feed, o);
    for (int i = 0; i < 4; i++) pthread_join(t[i], 0);
    return file.tellp() != 400000;
}
