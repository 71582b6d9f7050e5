# A library that needs another of the build is linked again when it is installed.
lib_LTLIBRARIES = libbase.la libseats.la
libbase_la_SOURCES = base.c
libseats_la_SOURCES = seats.c
libseats_la_LIBADD = libbase.la
libseats_la_LDFLAGS = -avoid-version -R /opt/seats
bin_PROGRAMS = tool
tool_LDADD = libseats.la
check_PROGRAMS = booking
booking_SOURCES = test.c
booking_LDADD = libseats.la
TESTS = booking
