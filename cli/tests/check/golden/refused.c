#include <pthread.h>
#include <unistd.h>
int d0;int d1;int d2;int d3;int d4;int d5;int d6;int d7;int d8;int d9;int d10;int d11;int d12;int d13;int d14;int d15;int d16;int d17;int d18;int d19;int d20;int d21;int d22;int d23;int d24;int d25;int d26;int d27;int d28;int d29;int d30;int d31;int d32;int d33;
int total;
void add(void) { int old = total; getppid(); total = old + 1; }
void *work(void *none) { d0++;d1++;d2++;d3++;d4++;d5++;d6++;d7++;d8++;d9++;d10++;d11++;d12++;d13++;d14++;d15++;d16++;d17++;d18++;d19++;d20++;d21++;d22++;d23++;d24++;d25++;d26++;d27++;d28++;d29++;d30++;d31++;d32++;d33++; add(); return none; }
int main(void) { pthread_t other; pthread_create(&other, 0, work, 0); work(0); pthread_join(other, 0); }
