#include "bag.h"
static int check() { Bag<int> bag; bag.add(1), bag.add(2); return bag.take() != 2; }
int (*registered)() = check;
int main() { return registered(); }
