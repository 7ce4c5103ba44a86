#!/bin/sh
# Field names are also read in datagrams and pipes, and an unreadable message costs only the checks that depend on it.
# long: a cluster for each transport, and for each part of a message that may be unreadable
node=$(cd "$(dirname "$0")/../../nodes" && pwd)/parcel_raft.py
[ "$(uname -m)" = x86_64 ] || exit 77
. "$(dirname "$0")/../lib.sh"

python=$(python3 -c 'import sys; print(sys.executable)')
printf 'at 0.1 lose 15\nat 0.1 duplicate 15\nat 0.1 late 20%% 150ms\n' >plan
seed=1

# judged TRANSPORT STATUS FILTER [VARIABLE=VALUE...]
judged() {
    transport=$1 wanted=$2 filter=$3
    shift 3
    rm -f run.drd state? inbox?
    expect 0 env "$@" "$drd" simulate --seed $seed --plan plan -o run.drd -- "$python" -SB "$node" "$transport" 4
    expect "$wanted" "$drd" explain --json --no-source --no-passing run.drd
    jq -e ".checked.nodes == 3 and .checked.messages > 100 and $filter" out >/dev/null || wrong "$transport $*"
}
healthy='.verdict.status == "none" and .rule_breaks == []'
counted='(tostring | test("[0-9] messages about logs"))'

for transport in sendmsg throwaway calls unix socketpair router; do
    judged $transport 0 "$healthy and ($counted | not)"
done
expect 0 "$drd" log run.drd
grep -q 'gets .* from .*acks' out || wrong "the log shows no routed message"

for part in entry position request verdict reply; do
    judged udp 0 "$healthy and $counted" GARBLE=$part
done
judged udp 0 "$healthy and $counted" GARBLE=request STATE=1
seed=2
judged pipe 1 ".verdict.status == \"violated\" and .cause.class == \"T14\" and $counted" GARBLE=request BUG=shortens

# Messages that a process only logs, or finds in a file, make no Raft.
echo '{"term": 1, "candidateId": 1, "lastLogIndex": 0, "lastLogTerm": 0} {"term": 1, "voteGranted": true}' >logged
expect 0 "$drd" record -o logged.drd -- sh -c 'sed p logged | sed p | sort'
"$drd" explain --json logged.drd | jq -e '.checked.nodes == 0' >/dev/null || wrong "a pipeline has nodes"

# The simulator has no FIFOs.
cat >fifo.py <<'END'
import os
os.mkfifo("a"), os.mkfifo("b")
a, b = os.open("a", os.O_RDWR), os.open("b", os.O_RDWR)
if not os.fork():
    os.write(b, b'{"term": 1, "candidateId": 1, "lastLogIndex": 0, "lastLogTerm": 0}')
    os.read(a, 100)
elif not os.fork():
    os.read(b, 100)
    os.write(a, b'{"term": 1, "voteGranted": true}')
else:
    os.wait(), os.wait()
END
expect 0 "$drd" record -o fifo.drd -- "$python" -S fifo.py
expect 0 "$drd" log fifo.drd
grep -q 'gets vote from' out || wrong "the log shows no vote through a FIFO"
leave
