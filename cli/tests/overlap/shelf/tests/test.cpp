#include "../runner/runner.h"
#include "../src/shelf.h"
struct Stocking : Trial {
    bool body() override { Shelf shelf; shelf.stock(10); shelf.stock(30); return shelf.average() == 20 && shelf.count() == 2; }
};
int main() { return Stocking().start("stocking"); }
