#include "lib.h"
#include <unistd.h>
int main() {
    Mailer mailer;
    mailer.route("there");
    mailer.post();
    while (!mailer.sent()) usleep(1000);
}
