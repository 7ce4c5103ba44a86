#!/bin/sh
# Report: https://github.com/hashicorp/nomad/issues/3686
# Answer: Idle client connections have used up the file descriptors of one server. After the leader is killed, that server can
#         neither accept nor open connections (EMFILE), so the two remaining servers elect no leader.
# Expect: no leader|without a leader
# Expect: {leader}.*(killed|down)|kill.*{leader}
# Expect: ^(CAUSE|STUCK).*{exhausted}.*(too many open files|EMFILE|file descriptors)
. ./lib.sh
require nomad curl python3 prlimit

for i in 1 2 3; do
    cat >"$work/n$i.json" <<END
{"name": "n$i", "data_dir": "$work/n$i", "bind_addr": "127.0.0.$i", "disable_update_check": true,
 "advertise": {"http": "127.0.0.$i", "rpc": "127.0.0.$i", "serf": "127.0.0.$i"},
 "consul": {"address": "unix://$work/none", "auto_advertise": false, "server_auto_join": false},
 "limits": {"http_max_conns_per_client": 0, "rpc_max_conns_per_client": 0},
 "server": {"enabled": true, "bootstrap_expect": 3, "num_schedulers": 1,
            "server_join": {"retry_join": ["127.0.0.1:4648"], "retry_interval": "1s"}}}
END
    launch n$i prlimit --nofile=100:100 nomad agent -config "$work/n$i.json"
done
jobs_at() { http "http://127.0.0.$1:4646/v1/jobs"; }
for i in 1 2 3; do retry 60 jobs_at $i || setup_failed "n$i does not start"; done

leader=$(http http://127.0.0.1:4646/v1/status/leader | sed 's/.*\.\([123]\):.*/\1/')
exhausted=$((leader % 3 + 1))
role leader "n$leader"
role exhausted n$exhausted
python3 -c 'import socket, sys, time
held = [socket.create_connection((sys.argv[1], 4646)) for _ in range(300)]
open(sys.argv[2], "w").close()
time.sleep(120)' 127.0.0.$exhausted "$work/connected" &
echo $! >"$work/clients.pid"
retry 20 test -e "$work/connected" || setup_failed "the clients cannot connect"
sleep 2

halt "n$leader" KILL
retry 12 jobs_at $((exhausted % 3 + 1)) || symptom "jobs cannot be listed"
