#!/bin/sh
# A JVM: its own probe file, its deadlock, and its size in the simulator.
#   java.sh BUILD SCRATCH
# long: it needs a JDK, and waits for a timeout
# needs: java
here=$(cd "$(dirname "$0")" && pwd)
command -v javac >/dev/null && [ -e "$1/libdrd_jvm.so" ] || { echo "no JDK: see tests/lib/packages.sh"; exit 77; }
. "$here/../lib.sh"
export DRD_PAGER= JAVA_TOOL_OPTIONS='-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData'
javac -J-XX:TieredStopAtLevel=1 -d . "$here"/programs/*.java
has() { grep -q -- "$1" out || wrong "no '$1'"; }

{ printf '\357\273\277'; sed 's/$/\r/' "$here/../../fuzz/corpus/jvm_probes/votes"; } >'my votes.probes'
for command in record simulate; do
    expect 0 "$drd" $command --jvm-probes 'my votes.probes' -o $command.drd -- java lab.Votes
    expect 0 "$drd" replay $command.drd
    expect 1 "$drd" explain $command.drd
    ! grep '^SOURCE' out || wrong "$command: DRD's agent is shown as the program's source"
    has '^VERDICT  *Election Safety violated'
    has '^CAUSE  *b .*T01'
    [ "$(stat -c %s $command.drd)" -lt 8000000 ] || wrong "$command: the run holds the JDK's modules"
    expect 0 "$drd" sql $command.drd "SELECT group_concat(substr(sender, -1) || substr(receiver, -1) || ' ' || type)
        FROM message WHERE term = 1 AND received_event IS NOT NULL"
    has 'ab RequestVote,ba RequestVoteResult,cb RequestVote,bc RequestVoteResult'
done

# A file without the line `package` names the default package.
sed '/^package/d' "$here/programs/Votes.java" >Votes.java
sed '/^package/d' 'my votes.probes' >default.probes
javac -J-XX:TieredStopAtLevel=1 Votes.java
expect 0 "$drd" simulate --jvm-probes default.probes -o default.drd -- java Votes
expect 1 "$drd" explain default.drd
has '^VERDICT  *Election Safety violated'

# A message that does not fit leaves the checks on.
sed 's/voter.name/voter.address/' 'my votes.probes' >mute.probes
expect 0 "$drd" record --jvm-probes mute.probes -o mute.drd -- java lab.Votes
grep -q '^drd: warning: mute.probes:20: .* address; messages are not read' err || wrong "no warning about messages"
expect 1 "$drd" explain mute.drd
has '^VERDICT  *Election Safety violated'
for edit in 's/send RequestVote /send Vote /' 's/peer=voter.name, //' 's/index=0/term=0/' 's/index=0/last=0/'; do
    sed "$edit" 'my votes.probes' >bad.probes
    refuse 129 'drd*: bad.probes:20: *' "$drd" record --jvm-probes bad.probes -o new.drd -- java lab.Votes
done

# An upgrade replaces the agent, and keeps the old one beside it.
cp "${drd%/*}/libdrd_jvm.so" .
expect 0 "$drd" simulate -o upgraded.drd -- java "-agentpath:$PWD/libdrd_jvm.so=" lab.Votes
mv libdrd_jvm.so libdrd_jvm.so.1
cp "${drd%/*}/libdrd_shim.so" libdrd_jvm.so
expect 0 "$drd" replay upgraded.drd

# The JVM clears the breakpoints of a class that another agent retransforms or redefines.
printf 'Premain-Class: lab.Redefined\nCan-Retransform-Classes: true\nCan-Redefine-Classes: true\n' >manifest
jar cfm agent.jar manifest
expect 0 "$drd" record --jvm-probes 'my votes.probes' -o redefined.drd -- java -javaagent:agent.jar lab.Redefined
! grep warning err || wrong "a redefinition is reported as a problem"
expect 1 "$drd" explain redefined.drd
has '^VERDICT  *Election Safety violated'

sed 's/this.term$/this.epoch/' "$here/../../fuzz/corpus/jvm_probes/votes" >old.probes
expect 0 "$drd" record --jvm-probes old.probes -o old.drd -- java lab.Votes
grep -q '^drd: warning: old.probes:15: the object has no field epoch; Raft is not checked' err || wrong "no warning"
expect 0 "$drd" record --jvm-probes "$here/programs/halts.probes" -o halts.drd -- java lab.Halts
! grep 'warning' err || wrong "the end of the JVM is blamed on the probe file"
sed 's/term newTerm/term oldTerm/' old.probes >bad.probes
refuse 129 'drd*: bad.probes:12: unknown name; *' "$drd" record --jvm-probes bad.probes -o new.drd -- java lab.Votes
iconv -t UTF-16 old.probes >wide.probes
refuse 129 'drd*: wide.probes: * iconv -f UTF-16 -t UTF-8 wide.probes' "$drd" record --jvm-probes wide.probes -o new.drd -- java lab.Votes

# A busy machine may need longer to reach the deadlock.
for seconds in 3 12 60; do
    rm -f locks.drd
    expect 124 "$drd" record --timeout $seconds -o locks.drd -- java Locks
    ! grep -q '^Found 1 deadlock' out || break
done
"$drd" explain locks.drd >out || true
has '^DEADLOCK  *2 threads of java#1 wait for each other'
has 'thread [0-9]* (compactor) waits for a mutex'
has 'in Locks.compact  Locks.java:16'
has 'thread [0-9]* holds it, locked in Locks.compact  Locks.java:16'
has 'thread [0-9]* (main) waits in a sleep'
! grep '^FAILED' out | grep -i 'Picked up\|space' || wrong "the JVM's own output is the failure"
leave
