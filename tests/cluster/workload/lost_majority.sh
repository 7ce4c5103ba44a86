#!/bin/sh
# Two of three libraft servers are stopped, and the test waits in vain for a leader. Exits with 1.
# TEST_WRAP: words in front of that last step.
set -eu
. "$(dirname "$0")/../lib.sh"
members=127.0.0.1:$((PORT + 1)),127.0.0.1:$((PORT + 2)),127.0.0.1:$((PORT + 3))

begin
for i in 0 1 2; do
    node_start s$i "$nodes/libraft_kv" --id $((i + 1)) --dir "$dir/s$i" --members "$members" \
        --client-port $((PORT + 5 + i)) --election $((i ? 1000 : 200))
done
client kv_client await $((PORT + 5)) role=leader
client kv_client send $((PORT + 5)) PUT x A
for i in 1 2; do client kv_client await $((PORT + 5 + i)) applied=2; done
node_stop s0
node_stop s1
status=0
${TEST_WRAP:-} "$nodes/kv_client" await $((PORT + 7)) --within 9000 role=leader || status=1
node_stop s2
exit $status
