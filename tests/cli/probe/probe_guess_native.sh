#!/bin/sh
# The guess for C and C++, on the shapes that tests/cluster/own_raft does not have.
# long: it builds several programs, and replays each several times
# needs: cxx
nodes=$(cd "$(dirname "$0")/../../nodes/probed/native" && pwd)
[ "$(uname -m)" = x86_64 ] || exit 77
. "$(dirname "$0")/../lib.sh"

# run NAME COMMAND...
run() {
    name=$1
    shift
    "$drd" simulate --seed 1 -o "$name.drd" -- env "$@" >out 2>err || true
}

answers() {
    "$drd" explain --json "$1.drd" >out 2>err || true
    jq -e "$2" out >/dev/null || wrong "$1: not $2: $(jq -c .verdict out)"
}

guesses() {
    expect 0 "$drd" probe --guess "$1.drd"
    tr -s ' ' <out >guessed
    shift
    for line; do
        grep -qxF " $line" guessed || wrong "no line '$line' in: $(cat guessed)"
    done
}

shows_field() {
    step=$("$drd" log "$1.drd" --node n2 | awk '/commit/ { print $1; exit }')
    expect 0 "$drd" show "$1.drd@$step" --fields
    grep -q "^$2  *1" out || wrong "$1: --fields lacks $2"
    expect 0 "$drd" why "$1.drd" n2 "$2"
    grep -q "= 4 .* node_commit" out || wrong "$1: why does not show the function that sets $2"
}

healthy='.verdict.status == "none" and .cause.class == null'
# Forked processes get their numbers in the order in which the kernel starts them. Only node 3 has the command 21.
diverged='.verdict.status == "violated" and .verdict.index == 2 and (.cause.text | test("appended"))
    and (.cause.node as $blamed | .verdict.text | test($blamed + " committed [^,]*21"))'

expect 0 cc -g -O2 -pthread -o handle "$nodes/handle.c"
run handle ./handle
answers handle "$healthy"
shows_field handle commit_idx
run wrong ./handle bug
: >drd.probes
answers wrong '.verdict.status != "violated"'
"$drd" triage --json wrong.drd | jq -r '.. | .fingerprint? | strings' >known.txt
rm drd.probes
answers wrong "$diverged"
expect 1 "$drd" triage --json --known known.txt wrong.drd # The line of the failed test hides no violation.
[ "$(jq -c '[.groups[] | [.kind, .state]]' out)" = '[["violation","new"],["check","known"]]' ] || wrong "other groups"
guesses wrong 'vote n.voted_for if n.voted_for >= 0' 'leader 3' 'entry i, e.term, as(&e.command.text, "char")[:8]'

expect 0 cc -g -pthread -o stepped "$nodes/handle.c"
run steps STEPS_IN_TERM=1 ./stepped
answers steps "$healthy"
run misstep STEPS_IN_TERM=1 ./stepped bug
answers misstep '.verdict.text | test("violated at index 2")'
run unit STEPS_IN_TERM=5 ./stepped bug
answers unit '.verdict.status == "unknown"'

expect 0 c++ -std=c++17 -g -pthread -o classes "$nodes/classes.cc"
run threads THREADS=1 ./classes
answers threads "$healthy"
# The nodes take their first snapshots late, and at different indexes.
run long ENTRIES=400 ./classes
answers long "$healthy"
store='as(n.store.raw, "MemoryStore")'
guesses long "log $store.entries_, $store.snapshot_index_ + 1 - ($store.snapshot_index_ == 0)"
run classes ./classes bug
answers classes "$diverged"
guesses classes 'id n.options.name' 'role type(n.now)' \
    'entry i, e.term, join((e.op != None ? (*e.op).0.key : ""), (e.op != None ? (*e.op).0.value : ""))' \
    'vote (n.saved.VotedFor == None ? "" : (*n.saved.VotedFor).0)'

expect 0 cc -g -pthread -o globals "$nodes/globals.c"
run idle IDLE=1 ./globals
expect 2 "$drd" explain idle.drd
grep -q 'no Raft in this run' out || wrong "names alone have changed the answer"
run globals ./globals bug
answers globals '.verdict.status != "violated"'
shows_field globals g_commit
guesses globals 'role g_duty' '# WRITE THIS LINE: log LIST, FIRST'
sed 's/# WRITE.*/log as(g_bytes, "entry")[:g_length], 1/' guessed >drd.probes
answers globals "$diverged"
rm drd.probes

# numbers INDEX LEGENDS FLAG...: the wrong second entry has this index, and the screen says so many times that it is 1 higher.
numbers() {
    index=$1 legends=$2
    shift 2
    expect 0 cc -g -pthread -o numbered "$@" "$nodes/numbered.c"
    rm -f right.drd numbered.drd
    run right ./numbered
    answers right "$healthy"
    run numbered ./numbered bug
    answers numbered ".verdict.text | test(\"violated at index $index:\")"
    expect 1 "$drd" explain numbered.drd
    [ "$(tr -s ' \n' ' ' <out | grep -c 'each is 1 higher')" = "$legends" ] || wrong "$*: not $legends legends"
}
numbers 3 0 -DFIRST=1 -DDUMMY=1
numbers 7 0 -DFIRST=5 -DDUMMY=1 -DHAS_INDEX
numbers 2 0 -DFIRST=0 -DDUMMY=1 -DHAS_INDEX -DCOUNTS
numbers 2 1 -DFIRST=0 -DDUMMY=0
numbers 2 1 -DFIRST=0 -DDUMMY=0 -DHAS_INDEX -DCOUNTS
leave
