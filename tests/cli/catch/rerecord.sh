#!/bin/sh
# A recorded failure is reduced to one delay without the simulator, as drd catch asks for.
#   rerecord.sh BUILD SCRATCH
# long: it waits for some thirty real runs
# needs: go
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
. "$here/../shrink/flaky/lib.sh"
{ command -v go >/dev/null && [ "$(uname -m)" = x86_64 ]; } || exit 77
export GOFLAGS= GOTOOLCHAIN=local
source=pool_test.go
case=TestReturned
cp "$here/../verify/bugs/$source" .
go test -c -vet=off -o t $source

expect 1 "$drd" record --chaos --seed 1 --until failure -- ./t -test.run Returned
expect 0 "$drd" shrink --record-after 0
lacks "^simulate"
expect 2 "$drd" explain
says "^FAILED     TestReturned: $(at idle): "
says "^FAULTS     Fails when a thread is delayed at $source:"
says "The reruns delayed a goroutine .*(proved)"

# This test fails without any delay, so no delay may be blamed.
expect 124 "$drd" record --chaos --seed 2 --timeout 1s -- ./t -test.run HandOver
refuse 125 'drd: no single delay repeated the failure in * new recordings' "$drd" shrink --record-after 0 --for 2s
leave
