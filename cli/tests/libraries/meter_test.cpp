#include "meter.hpp"

using namespace meters;

int main() {
    Unit unit{10};
    Meter meter(unit);
    meter.open("dial");
    meter.add();
    return meter.add() != 20;
}
