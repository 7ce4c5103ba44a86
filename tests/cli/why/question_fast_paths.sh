#!/bin/sh
# Questions about long runs get the same answers with and without the paths that do each piece of work once.
# long: it asks each question twice, about runs that are long enough for checkpoints and waypoints
# needs: go hashicorp
lib=$(cd "$(dirname "$0")/../../lib" && pwd)
[ "$(uname -m)" = x86_64 ] && command -v go >/dev/null || exit 77
[ -d /usr/share/gocode/src/github.com/hashicorp/raft ] || { echo "no golang-github-hashicorp-raft-dev"; exit 77; }
. "$(dirname "$0")/../lib.sh"

# answers SLOW QUESTION...: asks a new copy of made.drd, with an empty cache.
answers() {
    slow=$1
    shift
    rm -rf "$XDG_CACHE_HOME"
    cp made.drd a.drd
    for question; do
        echo "drd $question"
        # shellcheck disable=SC2086
        DRD_SLOW=$slow "$drd" $question 2>err || echo "status $?"
        [ -z "$(left_behind)" ] || echo "drd $question left $(left_behind)" >&2
    done 2>left
}

# same WORDS QUESTION...: the answers are equal, and have these words.
same() {
    words=$1
    shift
    answers answer,model,origins,tracers,waypoints "$@" >slow
    answers '' "$@" >out
    diff slow out || wrong "$PWD: the answers differ"
    grep -q "$words" out || wrong "$PWD: no answer has '$words'"
    ! grep -q '^status \(2\|1..\)$' out || wrong "$PWD: a question failed"
    [ ! -s left ] || wrong "$(cat left)"
}

# simulate NAME SCRIPT COMMITS...
simulate() {
    mkdir "$scratch/$1"
    cd "$scratch/$1"
    script=$2
    shift 2
    sh "$lib/$script" "$@"
    expect 1 "$drd" simulate --seed 1 -o made.drd -- env -i ./raft.test # Other variables give another run.
}

simulate early long_raft.sh 0 1000
same 'in (\*Raft).RequestVote' 'explain a.drd' 'why a.drd' 'why a.drd n2 votedFor'

simulate late long_raft.sh 1000
same 'in (\*Raft).RequestVote' 'explain a.drd' 'why a.drd' 'why a.drd n2 votedFor' 'why a.drd n2 RequestVote' \
    'log a.drd'

# A reader that leaves ends drd by SIGPIPE, while it keeps a tracer.
rm -rf "$XDG_CACHE_HOME"
mkfifo pipe
: <pipe &
exec 3>pipe
wait $!
DRD_SLOW=answer env --default-signal=PIPE "$drd" why a.drd n2 RequestVote >&3 2>err || true
exec 3>&-
[ -z "$(left_behind)" ] || wrong "a closed pipe leaves $(left_behind)"

simulate states long_hashicorp.sh 200
same 'is missing on' 'explain a.drd' 'explain --states --json a.drd' 'log a.drd'
leave
