#!/bin/sh
# Runs docs/quickstart.sh, and checks what a new user sees.
#   quickstart_check.sh BUILD
set -eu
cd "$(dirname "$0")/../.."
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
out=$scratch/out screen=$scratch/screen

fail() {
    cat "$out"
    echo "docs/quickstart.sh $*"
    exit 1
}

BUILD=$1 TMPDIR=$scratch sh docs/quickstart.sh >"$out" 2>&1 || fail "exited with status $?"
! grep -q 'executed again\|epoll_ctl' "$out" || fail "prints counts of system calls"
grep -q '^ok  *Java agent .*/drd_lines.jar$' "$out" || fail "did not build the Java agent"

sed '1,/^\$ drd explain/d' "$out" >"$screen"
head -n 1 "$screen" | grep -q '^error\[T04\]' || fail "does not explain the failure"
[ "$(wc -l <"$screen")" -le 24 ] || fail "does not end with the first screen"

eval "$(grep '^export ' "$out")"
unset DRD_STORE
drd diff @passed @ | grep -q '^A passed' || fail "keeps no passing run"
drd show "$(sed -n '$s/.* drd verify //p' "$screen")" >/dev/null || fail "names a run that the user cannot open"
