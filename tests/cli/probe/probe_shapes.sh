#!/bin/sh
# drd probe --guess on Rafts in the shapes that libraries have. Each passes, and is accused only with its bug.
# long: it builds its programs, and replays them for each case
# needs: go
sources=$(cd "$(dirname "$0")/../../nodes/probed/shapes" && pwd)
[ "$(uname -m)" = x86_64 ] && command -v go >/dev/null || exit 77
. "$(dirname "$0")/../lib.sh"

build() {
    program=$PWD/$1
    shift
    (cd "$sources" && go build -ldflags='-s -w' -o "$program" "$@")
}
# says RUN WANTED
says() {
    "$drd" explain --json --no-passing --no-source "$1" >out 2>err || true
    got=$(jq -r '[.verdict.status, .cause.class, (.rule_breaks | length > 0)] | map(tostring) | join(" ")' out)
    case $got in "$2"*) ;; *) wrong "$1: $got; wanted $2" ;; esac
}
# shape PROGRAM NAME
shape() {
    expect 0 "$drd" record -o "$2.drd" -- "./$1" "$2"
    expect 0 "$drd" record -o "$2-bug.drd" -- "./$1" "$2" bug
    says "$2-bug.drd" 'violated T09'
    says "$2.drd" 'none null false'
    cp out answer
    expect 0 "$drd" probe --guess "$2.drd"
    sed 's/  */ /g; s/^ //' out >guessed
}
has() { grep -qxF "$1" guessed || wrong "no line '$1' in: $(cat guessed)"; }

# One program has five kinds of node, so the struct is chosen by what ran.
build libraries scene.go layered.go hidden.go mapped.go tail.go waiting.go
shape libraries layered
has 'node n *Server'
has 'id n.who.serverID'
has 'term n.saved.v.term'
has 'role type(n.current)'
has 'leader "leaderRole"'
has 'commit n.commitIndex.value'
grep -q '^log n.backend.entries,' guessed || wrong "the log is not that of the store that ran"
! grep snapLen guessed || wrong "a size in bytes counts as an index"

shape libraries hidden
has 'leader 3'
has 'last n.lastLogIndex, n.lastLogTerm'
grep -q '^vote .*n.votedFor' guessed || wrong "no vote from an atomic.Value"
jq -r '.not_seen[]' answer | grep -q 'content of entries' || wrong "the answer does not say what was left out"

shape libraries mapped
has 'leader "stepLeader"'
has 'last i, e.Term for i, e in n.log'
has 'at (*Actor).run(n *Actor, ...)'
! grep -q '^lock' guessed || wrong "a lock that guards none of the state"

# The same struct starts again, and its copies count for the later commits.
has 'gone if n.stopped'
cp out mapped.probes
expect 0 "$drd" record -o restart.drd -- ./libraries mapped restart
expect 0 "$drd" probe --file mapped.probes restart.drd
says restart.drd 'none null false'

shape libraries tail
has 'id n.config.NodeID'
has 'last n.raftLog.unstable.offset - 1, 0'

shape libraries waiting
has 'id *n.id'
has 'vote n.votedFor'
jq -r '.clusters[0].nodes[0]' answer | grep -q '/01000000$' || wrong "a UUID is no node's name"
has 'entry i, e.Term' # An empty command would make all entries seem equal.

build town scene.go unnamed.go
shape town unnamed
has 'id n.badge'
has 'term n.reign'
has 'vote n.backs if n.backs != 0'
has 'role n.hat'
has 'commit n.settled'

build stations scene.go roleless.go
shape stations roleless
has 'role n.leader == n.id ? 1 : 0'

# A program without a node is refused before any replay.
build client client.go
expect 0 "$drd" record -o client.drd -- ./client
"$drd" probe --guess client.drd >out 2>err && wrong "a guess for a client"
grep -q 'no program of this run has a struct' err || wrong "a message counts as a node"
leave
