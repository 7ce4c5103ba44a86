#!/bin/sh
# The main job on current code: a failing `go test` on hashicorp/raft is recorded, replayed, explained, and opened in gdb
# with its variables.
#   hashicorp_test.sh BUILD SCRATCH
# long: builds the Go module of hashicorp/raft
here=$(cd "$(dirname "$0")" && pwd)
GOCACHE=$(go env GOCACHE 2>/dev/null) # before lib.sh moves the caches
. "$here/lib.sh"
. "$here/gdb.inc"
[ "$(uname -m)" = x86_64 ] && command -v go >/dev/null || { echo "no go, or no x86-64"; exit 77; }
export GOCACHE GOFLAGS= GO111MODULE=on GOTOOLCHAIN=local DEBUGINFOD_URLS=

cp "$here/../../docs/examples/hashicorp/kv_test.go" .
printf 'module kv\ngo 1.22\nrequire github.com/hashicorp/raft v1.7.3\n' >go.mod
go mod tidy >out 2>&1 || { echo "the module cannot be fetched, or needs a newer Go: $(tail -n 1 out)"; exit 77; }
fails=$(grep -n '// fails' kv_test.go | cut -d : -f 1)

expect 1 go test -count=1 -exec "$drd record -o $scratch/kv.drd --" .
expect 0 "$drd" replay kv.drd
grep -q 'identical to the end' out || wrong "the replay differs"

expect 0 "$drd" explain --no-passing kv.drd
grep -q "^FAILED  *TestDelete: kv_test.go:$fails: the store still has 1 keys" out || wrong "another failure"
grep -q '^VERDICT  *none found' out || wrong "Raft was not checked"

event=$(sed -n 's/^REPRODUCE.*--until \([^ ]*\).*/\1/p' out | tr -d "'")
debug "kv.drd@$event" 'print t.common.name' 'print leader.raftState.state' 'print state.values.used'
says "^#0 .* kv.TestDelete (.*kv_test.go:$fails\$" '"TestDelete"' '= 2$' '= 1$'

. "$here/guide.inc"
examples
follow docs/hashicorp.md
leave
