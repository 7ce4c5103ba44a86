#!/bin/sh
# A server on hashicorp/raft that makes a mistake (tests/nodes/hashicorp/mistakes.go), in a scene where it does harm. Under drd record.
#   MISTAKE=T05     the class that is to be found     CORRECT=1: the same scene without the mistake
# n1 leads first, as it waits least. In most scenes n3 is cut off from the others, so that n1 commits by what n2 says alone.
set -eu
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/hashicorp_members.sh"
class=${MISTAKE:?}

# mistaken I [OPTION...], correct I [OPTION...]: starts n$I.
mistaken() {
    if [ -n "${CORRECT:-}" ]; then start "$@"; else start "$@" --mistake "$class"; fi
}

# fault WORD...: drd fault.
fault() {
    "$drd" fault "$@" || fail "drd fault $*"
}

put() {
    only "$1" put "$2" "$3" >/dev/null || fail "n$1 refuses $2=$3"
}

# has I TEXT: the state of n$I holds it, within half a minute.
has() {
    last=$(($(date +%s) + 30))
    until only "$1" dump | grep -qF "$2"; do
        [ "$(date +%s)" -lt $last ] || fail "n$1 never has $2"
        sleep 0.02
    done
}

all_have() {
    for i in 1 2 3; do only $i dump | grep -qF "$1" || return 1; done
}

# lost: n2 and n3 go on without n1, which has committed x=A with n2. Then all hear each other again.
lost() {
    fault cut n1
    fault heal n3 n2
    leader "2 3"
    put "$leader" x B
    fault heal
    # n1 may stand with its higher term before it hears the leader. Whoever votes wrongly elects it, and what was put is lost again.
    last=$(($(date +%s) + 60))
    until all_have end=1; do
        [ "$(date +%s)" -lt $last ] || fail "not all have end=1"
        ask put end 1 >/dev/null || true
    done
}

first() {
    leader 1
    put 1 a 1
    for i in 2 3; do has $i a=1; done
}

begin
case $class in
L17) # both followers deadlock when the leader sends an entry again
    start 1
    for i in 2 3; do mistaken $i --election 2s; done
    first
    only 1 put x oversized >/dev/null 2>&1 &
    [ -z "${TIMES_OUT:-}" ] || { has 3 x=oversized; echo "FAIL: timed out" >&2; exit 1; }
    sleep 6
    all_have x=oversized || fail "x is not committed"
    ;;
T04) # n2 votes for n3, which lacks x=A
    start 1
    mistaken 2 --election 4s
    start 3 --election 1s
    first
    fault cut n3
    put 1 x A
    has 2 x=A # by then n1 has said that it is committed
    lost
    ;;
T05 | T14) # n2 is killed and has x=A no more
    start 1
    mistaken 2 --election 2s
    start 3 --election 2s
    first
    fault cut n3
    put 1 x A
    has 2 x=A
    node_kill n2
    fault cut n1 # before n2 is back: n1 would send it x=A once more
    mistaken 2 --election 2s
    lost
    ;;
T09) # n1 commits x=A alone, and no message says so
    mistaken 1 --marks
    start 2 --election 1s
    start 3 --election 1s
    first
    fault cut n1
    put 1 x A
    leader "2 3"
    put "$leader" x B
    fault heal
    has 1 x=B
    ;;
UNMARKED) # the same without marks. A message shows only an earlier commit of n1, which does no harm.
    class=T09 options=${OPTIONS:-}
    mistaken 1
    start 2 --election 1s
    start 3 --election 1s
    sleep 0.8 # Only the simulator plays this scene. Each poll would be a process, which costs more than a wait.
    put 1 a 1
    fault cut n1
    put 1 b 1
    fault heal
    sleep 0.5
    [ -z "${HARMLESS:-}" ] || exit 0
    fault cut n1
    put 1 x A
    sleep 4
    leader "2 3"
    put "$leader" x B
    fault heal
    sleep 1
    ;;
T15) # all have forgotten their terms and votes, and n2 leads the term that n1 led
    mistaken 1
    for i in 2 3; do mistaken $i --election 2s; done
    first
    for i in 1 2 3; do node_kill n$i; done
    mistaken 2
    for i in 1 3; do mistaken $i --election 2s; done
    leader 2
    put 2 x A
    for i in 1 2 3; do has $i x=A; done
    ;;
T16) # n3 is sent a snapshot and keeps its old state
    options="--snapshot 4 --kept 1 --marks"
    start 1
    start 2 --election 2s
    mistaken 3 --election 2s
    first
    fault cut n3
    for i in 1 2 3 4 5 6 7 8 9 10 11 12; do put 1 "k$i" $i; done
    only 1 snapshot >/dev/null 2>&1 || true # there may be one of its own already
    fault heal
    put 1 z 1
    has 3 z=1
    ;;
T24) # each stores its own time of day
    options="--marks"
    for i in 1 2 3; do mistaken $i; done
    ask put x A >/dev/null
    for i in 1 2 3; do has $i x=A; done
    ;;
*) fail "no scene for $class" ;;
esac
echo "$class: the scene is over"
