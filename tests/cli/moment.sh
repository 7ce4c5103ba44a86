#!/bin/sh
# A test fails at its failing call, and not when its runner prints that after the cleanup.
#   moment.sh BUILD SCRATCH
sources=$(cd "$(dirname "$0")/moment" && pwd)
. "$(dirname "$0")/lib.sh"
[ "$(uname -m)" = x86_64 ] && command -v jq >/dev/null || exit 77
export GOCACHE="$scratch/../go-cache" GOTOOLCHAIN=local CGO_ENABLED=0 DEBUGINFOD_URLS= PYTHONDONTWRITEBYTECODE=1
cp "$sources"/late* .

# fails_at "SOURCE SECOND" COMMAND...
fails_at() {
    wanted=$1
    shift
    rm -f run.drd
    "$drd" simulate -o run.drd -- "$@" >out 2>err && wrong "$* passed"
    "$drd" explain --json --no-source --no-passing run.drd >out 2>err || true
    found=$(jq -r '.failure.moment | "\(.source) \((.time_ns // 0) / 1e9 | floor)"' out)
    [ "$found" = "$wanted" ] || wrong "$*: the moment is '$found', wanted '$wanted'"
}

fails_at 'message 2' sh -c 'sleep 2; echo "FAIL: wrong sum"; sleep 5; exit 1'
fails_at 'end 0' sh -c 'exit 1'

# A script that only imitates a runner has no call to find.
fails_at 'unknown 0' sh -c 'printf -- "--- FAIL: TestSum (7.00s)\n    sum_test.go:9: wrong sum\nFAIL\n"; exit 1'

if command -v go >/dev/null; then
    printf 'module late\n\ngo 1.19\n' >go.mod
    expect 0 go test -vet=off -c -ldflags='-s -w' -o late.test
    for test in Fatal Helper Silent Panic; do
        fails_at 'call 2' ./late.test -test.run $test
    done
    fails_at 'call 2' ./late.test -test.v -test.run Fatal
    fails_at 'call 2' ./late.test

    # A redacted run cannot be replayed, and keeps the moment.
    expect 0 "$drd" pack --redact -o redacted.drd run.drd
    "$drd" explain --json redacted.drd >out 2>err || true
    [ "$(jq -r .failure.moment.source out)" = call ] || wrong "the redacted run has lost the moment"
fi

if /usr/bin/python3 -c 'import sys; sys.exit(sys.version_info < (3, 11))' 2>/dev/null; then
    for test in equal retry error; do
        fails_at 'call 2' /usr/bin/python3 -S -m unittest late.Late.test_$test
    done
fi

if command -v rustc >/dev/null && rustc --test -g -o late_rs late.rs 2>/dev/null; then
    fails_at 'call 2' ./late_rs
fi
leave
