#!/bin/sh
# Kafka's KRaft: a partition and a resignation are lawful, and then a wiped controller is named.
# long: it downloads Kafka's jars, and starts six JVMs
# needs: maven
set -eu
. "$(dirname "$0")/lib.sh"
command -v mvn >/dev/null || skip "no Maven"
begin
export KAFKA_LIB="$build/tests/kafka-jars"
jars_download kafka "$KAFKA_LIB"

record "$dir/kafka.drd" env STEPS='cut term wipe' sh "$cluster/workload/kafka.sh"
[ "$recorded" -eq 0 ] || fail "the cluster ended with status $recorded: $(cat "$dir/kafka.drd.said")"
wiped=$(sed -n 's/^wiped //p' "$dir/kafka.drd.said")

explain "$dir/kafka.drd" 1
cat "$dir/kafka.drd.explained"
grep -q '^VERDICT  *\(State Machine Safety\|Leader Completeness\) violated' "$dir/kafka.drd.explained" || fail "no violation"
grep -q "^CAUSE .*$wiped .*T25" "$dir/kafka.drd.explained" || fail "$wiped is not named as wiped"
! grep ' \[T[0-9]' "$dir/kafka.drd.explained" | grep -v "$wiped .*T25" || fail "a false alarm"
