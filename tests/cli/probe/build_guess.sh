#!/bin/sh
# The passing runs of one command and build share a guess, and get the answer that their own guess would give.
# long: it guesses for several runs
source=$(cd "$(dirname "$0")/../../nodes/probed" && pwd)/halfway.c
[ "$(uname -m)" = x86_64 ] || exit 77
. "$(dirname "$0")/../lib.sh"

# explains SHARED STATUS SEED: the nodes take their arguments from a file, so the command stays the same.
explains() {
    rm -f run.drd
    # shellcheck disable=SC2016
    expect 0 "$drd" simulate --seed "$3" -o run.drd -- \
        sh -c 'read -r words <words; for i in 1 2 3; do DRD_NODE=n$i ./halfway $i $words & done; wait'
    cp run.drd unread.drd
    expect "$2" "$drd" explain --json --no-source --no-passing run.drd
    mv out answer
    [ "$(run_fact run.drd guess_shared)" = "$1" ] || wrong "seed $3: guess_shared is not $1"
    [ "$1" = yes ] || return 0

    mv unread.drd run.drd
    expect "$2" env DRD_SLOW=guess "$drd" explain --json --no-source --no-passing run.drd
    [ "$(run_fact run.drd guess_shared)" = no ] || wrong "seed $3: DRD_SLOW has no effect"
    cmp -s out answer || wrong "seed $3: the run's own guess gives another answer"
}

expect 0 cc -g -pthread -o halfway "$source"
echo 8 >words
explains no 0 1
explains yes 0 2

# The kept file accuses this run, although its command has passed. The verdict comes from the run's own guess.
echo 8 stray >words
explains no 1 3
jq -e '.verdict.index == 8' answer >/dev/null || wrong "the violation is lost"

# A file that was cut short would still parse.
echo 8 >words
sed -i '/^ *commit /d' "$XDG_CACHE_HOME"/drd/guesses/*
explains no 0 4

export OTHER_TEST=1
explains no 0 5
expect 0 cc -g -O1 -pthread -o halfway "$source"
explains no 0 6
leave
