#!/bin/sh
# After a plan has dropped a send from the middle of a connection, each later read is still matched with its own message.
#   dropped_send.sh BUILD SCRATCH
# long: it simulates the README's cluster once for each vote
example=$(cd "$(dirname "$0")/../../../docs/examples/cluster" && pwd)
. "$(dirname "$0")/../lib.sh"
[ "$(uname -m)" = x86_64 ] || exit 77
export DRD_STORE="$scratch/store" DEBUGINFOD_URLS=''

cp "$example"/* .
sed -i '84s/commit_index/last_index/' raft.c
make -s
expect 0 "$drd" simulate --seed 1 -o whole.drd -- sh test.sh
expect 0 "$drd" sql --json whole.drd "SELECT event FROM message WHERE type LIKE 'RequestVote%' ORDER BY time LIMIT 4"
sends=$(jq -r '.rows[].event' out)
[ "$(echo "$sends" | wc -w)" = 4 ] || wrong "the first election has too few messages"

for send in $sends; do
    mkdir "$send"
    expect 0 "$drd" whatif whole.drd --drop "$send" -o "$send"
    expect 0 "$drd" explain --json "$send/changed-0.drd"
    jq -e '.rule_breaks == []' out >/dev/null || wrong "a correct Raft is accused after drop $send"
    expect 0 "$drd" sql --json "$send/changed-0.drd" "SELECT event FROM step WHERE sent_event = '$send'"
    jq -e '.rows == []' out >/dev/null || wrong "a node gets the dropped message $send"
done
leave
