#!/bin/sh
# Report: https://github.com/hashicorp/consul/issues/1455
# Answer: n3 was killed and replaced by n4, but never removed. After n2 is killed too, n1 and n4 are 2 of 4 voters.
# Expect: no leader|without a leader
# Expect: 2 of (the )?4
# Expect: ^CAUSE.*n3.*(killed|down)
# Expect: ^(CAUSE|STUCK).*n2.*(killed|down)
. ./lib.sh
require consul curl

# As in the report, dead servers stay in the configuration.
server() { consul_server "$1" 'bootstrap_expect = 3' 'autopilot { cleanup_dead_servers = false, server_stabilization_time = "1s" }'; }
for i in 1 2 3; do server "$i"; done
retry 40 consul_store 1 red || setup_failed "the cluster does not start"
halt n3 KILL
server 4
retry 60 consul_has_voters 1 4 || setup_failed "n4 does not become a voter"

halt n2 KILL
sleep 1
retry 10 consul_store 1 blue || symptom "two of three servers run, and take no write"
