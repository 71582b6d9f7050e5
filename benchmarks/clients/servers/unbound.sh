#!/bin/bash
# Changes local zones with unbound-control, and asks for their names with drill. It may ask no other server.
set -e
cd "$(mktemp -d)"
cat >conf <<EOF
server:
  interface: 127.0.0.1@15353
  num-threads: 3
  do-ip6: no
  do-not-query-address: 0.0.0.0/0
  outgoing-interface: 127.0.0.1
  chroot: ""
  username: ""
  directory: "$PWD"
  pidfile: ""
  use-syslog: no
  module-config: iterator
  local-zone: "." refuse
  local-zone: "test." static
  local-data: "a.test. A 10.0.0.1"
remote-control:
  control-enable: yes
  control-interface: "$PWD/control"
EOF
"$OLDPWD/unbound" -d -c conf &
trap 'kill $!; wait; rm -r "$PWD"' EXIT
control() { "$OLDPWD/unbound-control" -q -c conf "$@"; }
ask() { drill "${@:3}" -p 15353 "$1" @127.0.0.1 | grep -q "$2"; }
for _ in $(seq 200); do [ -S control ] || sleep 0.05; done
control local_zone sub.test. static
ask a.test. 10.0.0.1
control local_data b.sub.test. A 10.0.0.2
ask b.sub.test. 10.0.0.2
ask b.sub.test. 10.0.0.2 -t
control local_data_remove b.sub.test.
ask b.sub.test. NXDOMAIN
control local_zone_remove sub.test.
ask b.sub.test. NXDOMAIN
