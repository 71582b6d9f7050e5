#include <fstream>
#include "api.h"
int main() { std::ofstream file("out"); Outlet *o = stream_outlet(file); o->send('a'), o->drain(); return file.tellp() != 1; }
