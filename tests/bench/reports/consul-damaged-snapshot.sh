#!/bin/sh
# Report: https://github.com/hashicorp/consul/issues/6336
# Answer: n1 exits at its restart with "failed to load any existing snapshots". The file state.bin of its only snapshot was
#         truncated while n1 was down. (The report shows this error and no cause; the truncation is our choice.)
# Expect: n1.*failed to load any existing snapshots
# Expect: state\.bin.*(truncat|cut|short)|(truncat|cut|short).*state\.bin
. ./lib.sh
require consul curl

cat >"$work/n1.hcl" <<END
server = true
bootstrap_expect = 1
node_name = "n1"
data_dir = "$work/n1"
bind_addr = "127.0.0.1"
disable_update_check = true
performance { raft_multiplier = 1 }
ports { dns = -1, serf_wan = -1 }
END
store() { http -X PUT -d "$1" http://127.0.0.1:8500/v1/kv/color; }

launch n1 consul agent -config-file "$work/n1.hcl"
retry 40 store red || setup_failed "n1 does not start"
retry 10 http http://127.0.0.1:8500/v1/snapshot || setup_failed "n1 takes no snapshot"
halt n1 TERM

truncate --no-create --size 100 "$work"/n1/raft/snapshots/*/state.bin
launch n1 consul agent -config-file "$work/n1.hcl"
retry 8 store blue || symptom "the server does not come back"
