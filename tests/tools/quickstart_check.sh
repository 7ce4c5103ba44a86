#!/bin/sh
# Runs docs/quickstart.sh, and checks what a new user sees.
#   quickstart_check.sh BUILD
set -eu
cd "$(dirname "$0")/../.."
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
out=$scratch/out

fail() {
    cat "$out"
    echo "docs/quickstart.sh $*"
    exit 1
}

# prints COMMAND PATTERN: a line of that command's output matches.
prints() {
    sed -n "/^\\\$ $1/,/^# /p" "$out" | grep -q "$2" || fail "prints no '$2' after $1"
}

BUILD=$1 TMPDIR=$scratch sh docs/quickstart.sh >"$out" 2>&1 || fail "exited with status $?"
! grep -q 'executed again\|epoll_ctl' "$out" || fail "prints counts of system calls"
! grep -q '^VERDICT' "$out" || fail "prints more than the first screen of drd explain"
if command -v javac >/dev/null; then prints 'drd doctor' '^ok  *Java agent .*/drd_lines.jar$'; fi
prints 'drd replay' 'identical to the end'
prints 'drd sql' '^n3@.* draws 0x'
prints 'drd explain' '^error\[T04\]'
prints 'drd explain' '^Result: State Machine Safety violated'
prints 'drd diff' '^Committed entries first differ at index [0-9]* in B'
prints 'drd triage' '^NEW .*-T04  2 of 2 runs'
prints 'drd verify' '^CURED'

run=$(sed -n 's/^ask why: *drd why //p' "$out")
eval "$(grep '^export ' "$out")"
unset DRD_STORE
drd why "$run" | grep -q '^ *2 raft.c:84' || fail "names a run that the user cannot question"
