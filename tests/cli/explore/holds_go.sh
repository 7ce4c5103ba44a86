#!/bin/sh
# The flaky Go test of docs/failed-test.md, stripped: it is caught, its line is named, and the runs replay.
#   holds_go.sh BUILD SCRATCH
# long: it builds a Go test and runs it some fifty times
# needs: go
root=$(cd "$(dirname "$0")/../../.." && pwd)
. "$(dirname "$0")/../lib.sh"
{ command -v go >/dev/null && [ "$(uname -m)" = x86_64 ]; } || exit 77
export DRD_STORE="$scratch/store" DRD_PAGER= DEBUGINFOD_URLS= GOFLAGS= GOTOOLCHAIN=local
cp "$root"/docs/examples/flaky/*.go "$root/docs/examples/flaky/go.mod" .
go test -c -ldflags=-s

expect 1 "$drd" explore --runs 200 --jobs 1 --chaos short --until failure -- ./flaky.test
expect 0 "$drd" replay @
expect 0 "$drd" shrink --jobs 1
expect 0 "$drd" replay @
expect 2 "$drd" explain
grep -q '^FAILED     TestOrder: apply_test.go:28: entry 2 was applied before entry 1' out || wrong "another failure"
grep -q '^FAULTS     Fails when .* delayed .*at apply_test.go:\(19\|20\)' out || wrong "another line"

expect 1 "$drd" record --chaos --until failure --runs 500 -- ./flaky.test
expect 0 "$drd" replay @
leave
