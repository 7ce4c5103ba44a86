#!/bin/sh
# If a node's panic breaks a promise, drd why starts at its condition: not in a deferred function, nor at the logger.
# long: it needs Go
# needs: go
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
[ -x "${drd%/*}/drd_machine" ] && command -v go >/dev/null || exit 77
export DRD_STORE="$scratch/store"
mkdir .git
cp "$here/../explain/source/deferred.go" .
go build -o node deferred.go

expect 1 "$drd" simulate -- sh -c 'echo DRD ready; DRD_NODE=n1 ./node; sleep 1; echo DRD broken recovers node=n1: n1 is down; sleep 1'
expect 0 "$drd" why
grep -q "^ *1 deferred.go:$(grep -n '// the condition' deferred.go | cut -d: -f1)," out || wrong "$(cat out)"
leave
