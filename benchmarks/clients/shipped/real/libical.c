/* Each thread looks up a built-in time zone, and must get the entry of the system's table, which has its coordinates. */
#include <libical/ical.h>

#include "rounds.h"

static const char *const locations[THREADS] = {"Africa/Harare", "Africa/Lusaka", "Pacific/Apia", "America/Montevideo"};

static void look_up(long thread) {
  icaltimezone *zone = icaltimezone_get_builtin_timezone(locations[thread]);
  CHECK(zone && strcmp(icaltimezone_get_location(zone), locations[thread]) == 0);
  CHECK(icaltimezone_get_latitude(zone) < 0);
}

int main(void) { repeat_first_use(look_up, 50); }
