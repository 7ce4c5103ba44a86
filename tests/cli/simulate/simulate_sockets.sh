#!/bin/sh
# Random socket calls give the same results natively and simulated. A third argument sets the number of seeds, up to 15000.
# needs: random_sockets
. "$(dirname "$0")/../lib.sh"
calls=$1/tests/nodes/random_sockets
seeds=${3:-300}

family=ipv6
"$calls" native 1 0 $family || family=ipv4
"$calls" native 1 0 $family || { echo "no network namespace"; exit 77; }

# The simulation comes first, because it would see the socket files of the native run.
expect 0 "$drd" simulate -o run.drd -- "$calls" simulated 1 "$seeds" $family
"$calls" native 1 "$seeds" $family >native
grep -q "^$seeds: " native || wrong "the native run ended early"
paste native out | awk -F '\t' '$1 != $2 && !seen[$1 + 0]++' >differences
echo "$(wc -l <differences) of $seeds sequences differ"
[ ! -s differences ] || wrong "native, then simulated: $(head -n 5 differences | tr '\t' '\n')"
leave
