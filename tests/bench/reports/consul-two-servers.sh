#!/bin/sh
# Report: https://github.com/hashicorp/consul/issues/2213
# Answer: n2 joined n1 and became a voter. After n2 is killed, n1 is 1 of 2 voters, although it was started with bootstrap_expect = 1.
# Expect: no leader|without a leader
# Expect: 1 of (the )?2
# Expect: ^CAUSE.*n2.*(killed|down)
. ./lib.sh
require consul curl

consul_server 1 'bootstrap_expect = 1' 'autopilot { server_stabilization_time = "1s" }'
retry 40 consul_store 1 red || setup_failed "n1 does not start"
consul_server 2
retry 60 consul_has_voters 1 2 || setup_failed "n2 does not join"

halt n2 KILL
sleep 1
retry 8 consul_store 1 blue || symptom "the first server takes no write"
