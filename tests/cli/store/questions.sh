#!/bin/sh
# No question changes a later answer, not even one that was disturbed or that missed a file.
#   [SEED=N] [SEEDS=N] questions.sh BUILD SCRATCH
# long: it builds a Go test, and asks many questions about five runs
# needs: go
root=$(cd "$(dirname "$0")/../../.." && pwd)
sources=$root/tests/cli/store/questions
[ "$(uname -m)" = x86_64 ] && command -v go >/dev/null || exit 77
. "$(dirname "$0")/../lib.sh"
export DRD_STORE="$scratch/store" GOFLAGS=-buildvcs=false GOTOOLCHAIN=local
cc -shared -fPIC -o disturb.so "$sources/disturb.c"

# enter NAME: makes the folder of a run. The search for source files ends there.
enter() {
    mkdir -p "$scratch/$1/.git"
    cd "$scratch/$1"
}

# The trial's file reads no log, so it finds no violation.
trial_make() { grep -vE '^ *(log|entry|guessed)( |$)' "$1" >trial.probes; }

# build NAME: the program gets a separate file of debug information.
build() {
    cc -g -pthread -Wl,--build-id -o "$1" "$1.c"
    objcopy --only-keep-debug "$1" "$1.debug"
    objcopy --strip-debug "$1"
    echo "$1.c $1.debug $1" >removable
}

enter guessed
cp "$root"/docs/examples/raft/* .
go test -c -vet=off
expect 1 "$drd" simulate --seed 1 -o run.drd -- ./raft.test
cp run.drd copy.drd
expect 0 "$drd" probe copy.drd
trial_make out
# The project's own file is a trial too, if it loses the violation.
cp trial.probes drd.probes
"$drd" explain --json copy.drd >out || true
lacks '"status":"violated"'
rm drd.probes
expect 1 "$drd" explain copy.drd
rm copy.drd
echo raft.go raft.test >removable

enter probed
cp "$root/tests/nodes/probed/halfway.c" .
cp "$root/tests/nodes/probed/halfway.probes" drd.probes
trial_make drd.probes
build halfway
# shellcheck disable=SC2016
expect 0 "$drd" simulate --seed 3 -o run.drd -- sh -c 'for i in 1 2 3; do DRD_NODE=n$i ./halfway $i 8 stray & done; wait'

for end in crashed hung; do
    enter $end
    cp "$sources/ends.c" ../probed/trial.probes .
    build ends
    # shellcheck disable=SC2046
    "$drd" simulate -o run.drd -- ./ends $([ $end = hung ] || echo crash) >out 2>err || true
done

enter adapted
cp "$root/traces/T07.drd" run.drd
cp ../probed/trial.probes .
: >removable

cd "$scratch"
python3 "$sources/ask.py" "$drd" "${SEED:-1}" "${SEEDS:-1}" guessed probed crashed hung adapted
# The script does not end with leave. A killed command leaves its temporary files.
