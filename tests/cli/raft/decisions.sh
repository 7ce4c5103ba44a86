#!/bin/sh
# In C and C++, the place of a broken rule is the function that decided: no setter, container or encoder.
# LEVELS='-O0 -O2' tries each container at each of these levels.
# long: builds four programs, and explains eleven bugs
# needs: cxx
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
[ -x "${drd%/*}/drd_machine" ] && command -v g++ >/dev/null || exit 77
mkdir .git
cp "$here"/decisions/* .

# build COUNT FLAG...: COUNT is the length of the log, for the probe file. Without optimization, the store is a library.
build() {
    cat >drd.probes <<END
node store
    id id
    term store.term
    vote store.vote  if store.vote != 0
    role store.role
    candidate 1
    leader 2
    log $1, 1
    entry i, store.log[i - 1].term, store.log[i - 1].command
    commit store.commit
    members m  for m in store.members
    since store.members_since
END
    shift
    built=$*
    if [ "$1" = -O0 ]; then
        merge=merge
        g++ -g "$@" -shared -fPIC -o libstore.so store.cc
        g++ -g "$@" -o node node.cc -L. -lstore -Wl,-rpath,"$PWD"
    else
        merge='(merge|on_append)' # An inlined function has the message's fields as a setter has its arguments.
        g++ -g "$@" -DINLINED -o node node.cc
    fi
}

# n2 restarts at a comma among the steps.
scene='export "$1=1"
for i in 1 3; do DRD_NODE=n$i ./node $i $2 & done
DRD_NODE=n2 ./node 2 ${2%,*}
case $2 in *,*) DRD_NODE=n2 ./node 2 ${2#*,} ;; esac
wait'

# shows BUG STEPS WANTED: the class, and then the functions of the first screen's places, fit the pattern WANTED.
shows() {
    rm -f "$1.drd" 1 2 3
    "$drd" simulate --seed 1 -o "$1.drd" -- sh -c "$scene" sh "$1" "$2" >out 2>err || true
    "$drd" explain --json --no-passing "$1.drd" >out 2>err || true
    got=$(jq -r '[.cause.class, .diagnostic.places[].function] | join(" ")' out)
    echo "$got" | grep -Eqx "$3" || wrong "$built, $1: $got; wanted $3"
}

stale='1e 1p 1i 1p 2e'
votes() {
    shows any_log '1e 1p 3i 1p 1i 3e 3p' 'T04 on_vote is_current'
    shows second_vote '3i 1e 1i 3e' 'T01 on_vote( is_current)?'
    shows clears_vote '3i 1e 1i 3e' 'T01 on_vote follow'
}

logs() {
    shows keeps "$stale 0i 2p 2p" "T10 $merge"
    shows unchecked "$stale 2p 3e 0i 3p" 'T17 (merge|on_append)'
    shows cuts '1e 1p 1p 1h 1i 2e 2p' 'T10 on_append'
}

commits() {
    shows minority "$stale 2p" 'T09 advance'
    shows beyond "$stale 2p 0i 2h" 'T08 on_append'
    shows removes '1e 1p 1i 1r 1r 2e 2p' 'T19 propose'
}

# tries COUNT FLAG LEVEL GROUPS
tries() {
    for level in ${LEVELS:-$3}; do
        build "$1" "$level" "$2"
        for group in $4; do "$group"; done
    done
}

tries store.count -DARRAY -O0 logs
tries 'len(store.log)' -DMAP -O0 logs
tries 'len(store.log)' -DLIST=deque -O2 'logs commits'
tries 'len(store.log)' -DLIST=vector -O0 'logs votes commits'

# The run keeps the calls down to the write. Other commands start at the same line.
line=$(grep -n 'set_vote(m.from)' node.cc | cut -d : -f 1)
expect 1 "$drd" explain --json any_log.drd
jq -e ".cause | .frames[0].line == $line and [.callees[].function] == [\"set_vote\"]" out >/dev/null || wrong "other frames"
expect 1 "$drd" explain any_log.drd
grep -q 'calls set_vote (store.cc:[0-9]*); called by decode' out || wrong "no way to the write"
expect 0 "$drd" why any_log.drd
grep -q "^ 1 node.cc:$line, in on_vote" out || wrong "why starts elsewhere"

# The probes have stored the origins of all three processes, and a replay of one process finds the same.
cp any_log.drd explained.drd
for node in n1 n3; do
    expect 0 env DRD_SLOW=origins "$drd" why --json any_log.drd $node vote
    mv out replayed
    expect 0 "$drd" why --json any_log.drd $node vote
    cmp -s replayed out || wrong "stored origins give another answer about $node"
done
cmp -s explained.drd any_log.drd || wrong "a question has probed the run again"

shows forgets '3i 1e , 1i 3e' 'T15 restore'
shows races '1e 1p 1i 2e 2p 0i 2h' 'T[0-9]+ client_run follow'

# Messages alone lead only to the encoder.
: >drd.probes
shows any_log '1e 1p 3i 1p 1i 3e 3p' 'T04( on_vote.*)?'
leave
