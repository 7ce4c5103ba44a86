#!/bin/sh
# If a script fails on the nodes' different answers, a bare drd why follows the answer of the node that differs.
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
[ -x "${drd%/*}/drd_machine" ] || exit 77
cp "$here/answers/shelf.c" .
cc -g -o shelf shelf.c
cat >scene.sh <<'END'
for i in 1 2 3; do DRD_NODE=n$i ./shelf $i & done
sleep 1
for request in $1; do
    for i in 1 2 3; do ./shelf $i $request; done
done
echo "FAIL: $2" >&2
exit 1
END

# asks REQUESTS MESSAGE
asks() {
    rm -f run.drd
    expect 1 "$drd" simulate --seed 1 -o run.drd -- sh scene.sh "$1" "$2"
    "$drd" why --json run.drd >out 2>err || true
}

# leads_to NODE COMMENT
leads_to() {
    jq -e "any(.rows[]; (.step | startswith(\"$1@\")) and .line == $(grep -n "$2" shelf.c | cut -d : -f 1))" out | grep -q true || wrong "no line $2 of $1"
}

asks 'put/pear put/plum all' 'the nodes differ'
leads_to n2 GARBLES
expect 0 "$drd" why run.drd
grep -q '^n2 answered "2 has pear plug", but n1 answered "1 has pear plum"' out || wrong "another title"

export HTTP=1
asks 'put/pear put/fig all' 'the nodes differ'
leads_to n3 STORES
asks 'put/plum all id' 'got plug'
leads_to n2 GARBLES

# Ids and headers may differ. An earlier difference counts only if the message quotes it.
for requests in 'put/pear all' 'put/plum all id'; do
    asks "$requests" 'the disk is full'
    ! grep -q answered out || wrong "$requests: blames an answer"
done
leave
