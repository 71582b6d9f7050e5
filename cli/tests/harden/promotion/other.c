void bump(long *counter) { ++*counter; }
