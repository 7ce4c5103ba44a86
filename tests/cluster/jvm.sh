#!/bin/sh
# SOFAJRaft and Ratis under --jvm: their messages are read, a restart is lawful, and a server that lost its files is named.
# long: it downloads both libraries, and runs each in a JVM
# needs: java maven
set -eu
own_ports=30800
. "$(dirname "$0")/lib.sh"
for tool in mvn javac; do command -v $tool >/dev/null || skip "no $tool"; done
begin
jars=$build/tests/raft-jars
jars_download jvm "$jars"
javac -J-XX:TieredStopAtLevel=1 -proc:none -cp "$jars/*" -d "$dir/classes" "$cluster"/../nodes/jvm/*.java

# loses LIBRARY SERVER
loses() {
    "$drd" record --jvm --timeout 600 -o "$dir/$1.drd" -- java -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Djava.io.tmpdir="$dir" \
        -cp "$dir/classes:$jars/*" Scene "$1" "$PORT" "$dir/$1" loses >"$dir/$1.out" 2>&1 || fail "$1 failed"
    ! grep 'from here on' "$dir/$1.out" || fail "$1.probes does not fit"
    explain "$dir/$1.drd" 1
    cat "$dir/$1.drd.explained"
    grep -q "^CAUSE .*$2, after a restart, .*T14" "$dir/$1.drd.explained" || fail "$1: $2 is not named"
    ! grep ' \[T[0-9]' "$dir/$1.drd.explained" | grep -v "$2" || fail "$1: another server is accused"
}
loses jraft n2
loses ratis s2

# talks LIBRARY: a healthy cluster with a restart, a snapshot and a change of leader.
talks() {
    run=$dir/$1-healthy.drd
    "$drd" simulate --jvm --limit 300 -o "$run" -- java -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Djava.io.tmpdir="$dir" \
        -cp "$dir/classes:$jars/*" Scene "$1" "$PORT" "$dir/healthy" healthy >"$run.out" 2>&1 || fail "$1 failed"
    explain "$run" 0
    ! grep '^WARNING' "$run.explained" || fail "$1: a healthy cluster has a warning"
    grep -q '^CHECKED  *3 nodes' "$run.explained" || fail "$1: the servers are not one cluster"
    "$drd" sql "$run" "SELECT DISTINCT name FROM message WHERE sender != receiver AND received_event IS NOT NULL" >"$run.kinds"
    for kind in PreVote RequestVote AppendEntries Heartbeat InstallSnapshot; do
        grep -qw $kind "$run.kinds" && grep -qw ${kind}Result "$run.kinds" || fail "$1: no $kind, or no result"
    done
    grep -qw TimeoutNow "$run.kinds" || fail "$1: no TimeoutNow"
}
talks jraft

# Entry 1 is a configuration, and the third server starts from a snapshot.
"$drd" log --all "$run" >"$run.log"
grep -q 'applies index 2 ' "$run.log" && ! grep -q 'applies index 1 ' "$run.log" || fail "jraft: wrong applies"
grep -q 'restores its state from a snapshot' "$run.log" || fail "jraft: no restore"

talks ratis
