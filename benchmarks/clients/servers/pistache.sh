#!/bin/bash
# Counts with curl on pistache's example server, also from two clients at a time. The server cannot take a port that was just in use.
set -e
port=$((10000 + RANDOM % 20000))
out/examples/runrest_server $port 2 &
server=$!
trap 'kill $server' EXIT
ask() { curl --silent --noproxy '*' --max-time 10 --request "$1" "http://127.0.0.1:$port/$2"; }
for _ in $(seq 200); do ask GET ready && break; sleep 0.02; done
[ "$(ask POST record/a/3)" = 3 ]
[ "$(ask GET value/a)" = 3 ]
for name in a b; do
    ask POST record/$name/1 &
    ask POST record/$name/2
    wait $!
done
[ "$(ask GET value/a) $(ask GET value/b)" = "6 3" ]
