#!/bin/sh
# Runs a test executable with the cache of compiled programs (docs/architecture.md). .config/nextest.toml says for which tests.
# ATOMFIX_TEST_CACHE names its folder, and turns it off if it is empty.
launcher=${1%/deps/*}/atomfix-test-cache
export ATOMFIX_TEST_CACHE="${ATOMFIX_TEST_CACHE-${XDG_CACHE_HOME:-$HOME/.cache}/atomfix-tests}"
if [ -n "$ATOMFIX_TEST_CACHE" ] && [ -x "$launcher" ]; then
    export ATOMFIX_LAUNCHER="$launcher"
fi
exec "$@"
