#!/bin/sh
# --watch-state reads unedited Rafts in Java, and does not change what they compute.
#   watch_java.sh BUILD SCRATCH
# long: it needs a JDK
# needs: java
here=$(cd "$(dirname "$0")" && pwd)
if ! command -v javac >/dev/null || [ ! -e "$1/drd_watch.jar" ]; then
    echo "no JDK or ASM: see tests/lib/packages.sh"
    exit 77
fi
. "$here/../lib.sh"
export DRD_PAGER='' JAVA_TOOL_OPTIONS='-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData'
javac -J-XX:TieredStopAtLevel=1 -d classes "$here"/watch_java/*.java "$here"/watch_java/shapes/*.java
jar cf all.jar -C classes .

# watch RUN CLASS [BUG]
watch() {
    expect 0 "$drd" simulate --watch-state -o "$1" -- java -cp all.jar "-Dbug=${3:-}" shapes.Scene "$2"
    ! grep -q 'DRD state' out err || wrong "$2: the hook has printed a line"
}

is_healthy() {
    expect 0 "$drd" explain "$1"
    has '^VERDICT +none found'
    has "logs; 51 commits \(34 against another node's\)"
    lacks 'warning|WARNING'
}

# has_bug RUN: the entry that `tamper` replaces is far from the log's end.
has_bug() {
    expect 1 "$drd" explain "$1"
    head -n 24 out >screen
    mv screen out
    says 'State Machine Safety violated at index 8: .*a.8.* committed .*evil'
    has '\.java:[0-9]+, in .*\.(replace|cutFrom|append)$'
    has 'called by .*Raft.tamper'
}

# shape CLASS LINE...: the guess has these lines, and reads a correct run. As a file, it shows a bug.
shape() {
    class=$1
    shift
    watch "$class.drd" "$class"
    is_healthy "$class.drd"
    expect 0 "$drd" probe --guess "$class.drd"
    for line; do
        tr -s ' ' <out | grep -qxF " $line" || wrong "$class: the guess lacks: $line"
    done
    mv out drd.probes
    watch "$class-file.drd" "$class" middle
    has_bug "$class-file.drd"
    lacks 'guessed'
    rm drd.probes
}

shape Simple 'id n.id' 'vote n.votedFor' 'members p for p in n.peers' 'log n.log, 1' 'entry i, e.term, join(e.key, e.value)'
shape shapes.Spread 'id n.self' 'term n.storage.term' 'vote n.storage.votedFor' 'role n.state' 'members p for p in n.others' \
    'log n.journal.items, n.journal.lastIncludedIndex' 'snapshot n.journal.lastIncludedIndex, n.journal.lastIncludedTerm'
shape shapes.Numbered 'id n.mPort' 'role n.mStatus' 'leader 2' 'candidate 1' 'log n.mLog[:n.mLogSize], 0'
shape shapes.Mapped 'id n.self.address' 'vote n.votedFor.address' 'leader true' 'members p.address for p in n.peers'
shape shapes.Queued 'id n.name' 'role n.state' 'entry e.index, e.term, e.command'

# The guess alone shows a bug's function. The run replays, and a sleep at a line needs a second agent.
echo 'sleep Scene.java:9 1 2' >sleep.plan
expect 0 "$drd" simulate --watch-state --plan sleep.plan -o alone.drd -- java -cp classes -Dbug=alone shapes.Scene Simple
expect 1 "$drd" explain alone.drd
head -n 4 out | tr -s ' \n' ' ' | grep -q 'T09.* in Simple.setCommit .* called by Raft.commitAlone' || wrong "not the faulty function"
expect 0 "$drd" replay alone.drd
expect 0 "$drd" log alone.drd
has ' 2\.[0-9]+ s +has committed 17'

# Neither a role's object nor a message is the node.
expect 0 "$drd" simulate --watch-state -o global.drd -- java -cp classes Global
expect 0 "$drd" probe --guess global.drd
says 'node n Global id n.nodeId term Global.Behavior.currentTerm vote Global.Behavior.votedFor role n.current '
mv out drd.probes
expect 0 "$drd" simulate --watch-state -o global-file.drd -- java -cp classes Global
rm drd.probes
for run in global.drd global-file.drd; do
    "$drd" explain $run >out || true
    says 'CHECKED 1 node \(n4\), 1 term Compared: leaders, votes and logs; 1 commit'
    lacks warning
done

# Ordinary values are read. A cached hash code and a future are no part of a command.
for value in date decimal flag hash commit none; do
    expect 0 "$drd" simulate --watch-state -o $value.drd -- java -cp classes Values $value
    [ $value = none ] || expect 1 "$drd" explain $value.drd
done
expect 0 "$drd" explain none.drd
says 'e.command is compared only in part'

# Wrong indexes would give a false finding.
watch hidden.drd shapes.Hidden
"$drd" explain hidden.drd >out || true
has '^VERDICT +unknown'
says 'no known field gives its first index'
expect 0 "$drd" simulate --watch-state -o handled.drd -- java -cp classes Handled
"$drd" explain -v handled.drd >out || true
says 'cannot tell the index of the first element of n.log,'
lacks 'n.owner.log'

# A file has other names, and calls getters.
cat >drd.probes <<'END'
watched
node s Stored
    let rows = s.table
    id         s.who
    term       s.ballot
    vote       s.backed  if s.backed != -7
    role       s.mood
    leader     LEADER
    candidate  1
    commit     s.firm
    log        rows.count(), 1
    entry      i, rows.ballotOf(i), rows.row(i)
END
watch stored.drd shapes.Stored
is_healthy stored.drd
watch stored-bug.drd shapes.Stored middle
has_bug stored-bug.drd
sed -i 's/s.firm/s.solid/; s/rows.row(i)/rows.line(i)/; s/candidate  1/candidate  (1/' drd.probes
watch misfit.drd shapes.Stored
"$drd" explain misfit.drd >out || true
says 'line 9: expected \) at the end'
says 'line 10: Stored has no field solid'
says 'line 12: Table has no method line'
rm drd.probes

# A class loader that asks its parent only for java.* gets the hook. One that refuses that too keeps its classes as they are.
expect 0 "$drd" simulate --watch-state -o bundle.drd -- java -cp classes -Dshown=java. Bundle Flags
expect 0 "$drd" probe --guess bundle.drd
says 'role n.isLeader leader true candidate false if n.isCandidate '
expect 0 "$drd" log bundle.drd
has 'candidate'
expect 0 "$drd" simulate --watch-state -o sandbox.drd -- java -cp classes -Dshown=java.lang. Bundle Flags
has '^leads$'
"$drd" explain -v sandbox.drd >out || true
says 'cannot rewrite the class Flags'

# The hook calls no method of the program, initializes no class, and takes no lock of a list.
java -cp classes Wary >plain 2>err
expect 0 "$drd" record --watch-state -o wary.drd -- java -cp classes Wary
cmp plain out || wrong "the hook has changed the program's output"
lacks called
[ "$(grep -cv '^Picked up\|^drd:' err)" = 0 ] || wrong "the hook has printed something"
expect 0 "$drd" log wary.drd
has 'has committed 1'
leave
