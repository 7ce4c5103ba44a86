#!/bin/sh
# drd shrink keeps the failing check, and it and drd verify name a test's second weak check. Hangs are shrunk too.
#   weak_checks.sh BUILD SCRATCH
# long: it builds Go tests, and searches them several times
# needs: go
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
. "$here/flaky/lib.sh"
{ command -v go >/dev/null && [ "$(uname -m)" = x86_64 ]; } || exit 77
export GOFLAGS= GOTOOLCHAIN=local
source=pool_test.go
cp "$here/../verify/bugs/$source" .
go test -c -vet=off -o t $source

# The first sleep hides the second, which alone would give the same fingerprint.
with_plan "sleep $(at first) 1 0.1
sleep $(at second) 1 0.1" ./t -test.run Idle
says "^FAILED     TestIdle: $(at one): "
says "^A second check is flaky too, at $(at two): "
says "That run needs a pause of [34][.0-9]* ms at $(at second)"
says "At line $(line read), the test used a value that changed later"

case="one check repaired"
expect 0 env POOL_POLLS=1 "$drd" verify -n 4 -j 1 --save one.verify
says "^CURED      $(at one): the pool has 0 idle connections"
says "^ALSO       The test is still flaky"
says "^ *$(at two): the pool has 1 idle connections"
says "It fails after a pause of 19 ms at "
expect 0 "$drd" replay "$(sed -n 's/.*next: drd shrink \([0-9a-f]*\).*/\1/p' out)"

case="a saved case"
expect 0 env POOL_POLLS=1 "$drd" verify one.verify -n 4 -j 1
says "^CURED      TestIdle: the pool has N idle connections"
says "did not search for other failures"

# The first check gives up after 150 ms, and is no weak one.
export POOL_POLLS=1
with_plan "sleep $(at second) 1 0.1" ./t -test.run Idle
lacks "second check"
expect 0 env POOL_POLLS=12 "$drd" verify -n 4 -j 1
says "^CURED      $(at two): "
says "A search of [0-9]* runs found no other"
lacks "^ALSO"

with_plan "sleep $(at inner) 1 0.1" ./t -test.run Cycle
says "^error: deadlock"
says "7 of 7 new runs failed with a pause at line $(line inner), and 0 of 7 without it"

# The recording has no delay, and the simulator ends a hang in other words.
case="a recorded hang"
expect 124 "$drd" record --timeout 1s -- ./t -test.run HandOver
touch quick
diagnose
says "^FAULTS     Fails when a thread is delayed"
says "the test has waited .* to receive from a channel"
says "^ *$(at waits), in TestHandOver"
leave
