#!/bin/sh
# The JVM's Raft agent under drd catch: many trials in one JVM, and what tests do on purpose.
#   java_raft.sh BUILD SCRATCH
# long: it needs a JDK
# needs: java
here=$(cd "$(dirname "$0")" && pwd)
command -v javac >/dev/null && [ -e "$1/libdrd_jvm.so" ] || { echo "no JDK: see tests/lib/packages.sh"; exit 77; }
. "$here/../lib.sh"
export DRD_PAGER=
javac -J-XX:TieredStopAtLevel=1 -d . "$here"/java_raft/*.java
has() { grep -q -- "$1" out || wrong "no '$1'"; }

# scenes RUN PROBES TRIALS SCENE...
scenes() {
    run=$1 probes=$2
    shift 2
    expect 0 "$drd" simulate --jvm-probes "$probes" -o "$run" -- \
        java -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData -Ddrd.test=lab.Scenes#main lab.Scenes "$@"
    ! grep warning out err || wrong "$run: the agent has printed something"
}

# These are more nodes than the agent's tables hold. Each scene would be a violation if its marks were taken as they come.
scenes trials.drd "$here/java_raft/server.probes" 1400 earlier-trial earlier-life afresh wiped forced namesake \
    prepared second-cluster double-vote
"$drd" explain --json trials.drd >trials.json || true
python3 - trials.json <<'END' || wrong "not only the last trial is accused"
import collections, json, sys
result = json.load(open(sys.argv[1]))
verdicts = collections.Counter(cluster["status"] for cluster in result["clusters"])
assert sum(verdicts.values()) == 1410 and verdicts["violated"] == 1, verdicts
assert result["cause"]["class"] == "T01", result["cause"]
assert [frame["function"] for frame in result["cause"]["frames"][:2]] == ["Scenes.elect", "Scenes.accept"], result["cause"]
END
expect 0 "$drd" log --kind mark trials.drd
[ "$(grep -c 'mark unchecked' out)" -eq 5 ] || wrong "not five clusters are given up"

sed 's/e.command/e.payload/' "$here/java_raft/server.probes" >old.probes
scenes old.drd old.probes 0 afresh
"$drd" explain old.drd >out || true
has '^VERDICT  *unknown'
has 'old.probes:5 does not fit'

# The added place never has a node. Without drd.test, the agent may warn.
printf 'at Server.append(entry)\n    of null\n    commit 1\n' | cat "$here/java_raft/server.probes" - >stray.probes
expect 0 "$drd" simulate --jvm-probes stray.probes -o stray.drd -- \
    java -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData lab.Scenes 0 afresh
[ "$(cat out err | grep -c 'belongs to no node')" -eq 1 ] || wrong "not one warning"
grep -q 'stray.probes:25: append was reached' out err || wrong "the warning names another place"
leave
