#!/bin/sh
# drd simulate follows the lines of a workload: faults wait for "ready" and aim at actions, and "broken" ends the run.
#   simulate_workload.sh BUILD SCRATCH
# long: it makes a run for each of many cases
# needs: same
build=$(cd "$1" && pwd)
. "$(dirname "$0")/../lib.sh"

# simulate STATUS RUN OPTION... -- COMMAND...
simulate() {
    wanted=$1 run=$2
    shift 2
    rm -f "$run"
    expect "$wanted" "$drd" simulate --no-rows -o "$run" "$@"
}
# only LINE...: a model with no other kinds of faults
only() {
    printf '%s 0\n' cut cut-one-way reset kill crash pause skew jump disk-slow vary messages >model
    printf '%s\n' "$@" >>model
}
# repeats RUN COMMAND...: its stored plan, which is left in `stored`, gives the same run without the model.
repeats() {
    first=$1
    shift
    run_fact "$first" plan >stored
    simulate 0 again.drd --plan stored -- "$@"
    expect 0 "$build/tests/tools/same" "$first" again.drd
}

# A broken promise ends the run at once, wherever the line goes and however it is written.
for command in 'printf "DRD bro"; printf "ken lost: k3\nmore\n"' 'echo "DRD broken lost: k3" >&2' \
    '(echo a; echo b; echo "DRD broken lost: k3") >log' '(echo "DRD broken lost: k3"; sleep 5) | cat'; do
    simulate 1 new.drd -- sh -c "(trap 'echo went on' TERM; sleep 9) & $command; echo went on"
    grep -q '^drd: the workload reported a broken promise: lost: k3$' err || wrong "$command: not reported"
    ! grep -q 'went on' out || wrong "$command: the run went on"
done
[ "$(run_fact new.drd world_end)" = broken ] || wrong "the run does not say how it ended"
expect 0 "$drd" replay new.drd
# These are no such lines: a part of a line, and a complaint about the simulator's own SIGTERM.
simulate 0 new.drd -- sh -c 'echo " DRD broken x"; (trap "echo DRD broken x" TERM; sleep 9) & sleep 1'

# Each node uses exec, writes its files, and renames a file when the workload asks for that.
cat >cluster.sh <<'END'
if [ $# = 2 ]; then
    echo "$2 starts"
    mkdir -p $2/a-directory-with-a-long-name
    for file in 1.log 2.log 3.log 4.log 5.log 6.log meta server.pid; do echo 0123456789 >$2/a-directory-with-a-long-name/$file; done
    exec sleep 99
fi
for i in $(seq "$1"); do DRD_NODE=n$i sh cluster.sh node n$i & done
sleep 5
echo DRD ready
for i in 1 2 3 4 5 6 7 8 9 10; do sleep 1; echo DRD action poke node=n1; done | tee log
sleep 2
END

# One node gets faults between "ready" and `until`, although the default model has mostly partitions.
printf 'from ready\nuntil 3s\nevery 500ms\nkill 9 10ms\n' >model
printf 'loops timed\nfiles 1\n' >plan
simulate 0 one.drd --model model --plan plan -- sh cluster.sh 1
[ "$(grep -c 'n1 starts' out)" -gt 1 ] || wrong "no restart of the first program"
repeats one.drd sh cluster.sh 1
awk '$1 == "at" && ($2 < 5 || $3 ~ /cut|reset/ || $3 ~ /kill|crash/ && $2 > 8.2) { exit 1 }' stored || wrong "$(cat stored)"

# Without the setting, "ready" starts the model again, and the user learns what is missing.
only 'from 1s' 'until 4s' 'every 1s' 'kill 1 10ms'
simulate 0 late.drd --model model -- sh cluster.sh 2
grep -q 'faults began before "DRD ready"' err || wrong "no warning"
repeats late.drd sh cluster.sh 2
awk '$3 == "kill" && $2 > 5 { found = 1 } END { exit !found }' stored || wrong "no fault after ready"

# Many faults follow an action closely, and hit its node.
only 'from ready' 'until 20s' 'every 300ms' 'skew 1'
simulate 0 aimed.drd --model model -- sh cluster.sh 3
run_fact aimed.drd plan | awk '$3 == "skew" && $2 > 6 && $2 - int($2) < 0.08 { near++; own += $4 == "n1" }
    END { exit !(near >= 6 && own >= 5) }' || wrong "faults do not aim at actions: $(run_fact aimed.drd plan)"

# A line that another process only repeats does not count again. So the faults are the same as if it printed other text.
relayed() {
    simulate 0 relay.drd --model model -- sh -c "DRD_NODE=n1 sleep 9 & echo DRD ready
        for i in 1 2 3; do echo DRD action a | (sleep 1; sed $1); done"
    run_fact relay.drd plan
}
relayed s/x/x/ >same
relayed s/D/X/ >none
relayed s/a$/b/ >other
cmp -s same none && ! cmp -s same other || wrong "a relayed line counts, or a new one does not"

# Some faults come between two file operations, long after the action began.
cat >window.sh <<'END'
[ $# = 0 ] || { echo DRD action save node=n1; sleep 0.3; : >half; exec mv half whole; }
echo DRD ready
for i in $(seq 60); do
    DRD_NODE=n1 sh window.sh node
    [ ! -e half ] || echo DRD broken half
    sleep 0.1
done
END
only 'from ready' 'every 700ms' 'kill 1 1000s'
simulate 1 window.drd --model model -- sh window.sh

# All nodes lose their power at once. Other faults keep to their nodes.
only 'from ready' 'until 5s' 'every 1s' 'crash-all 1 10ms' 'pause 1 10ms on n2'
simulate 0 all.drd --model model -- sh cluster.sh 3
repeats all.drd sh cluster.sh 3
awk '$3 == "crash" { at[$2]++ } $3 == "pause" { pauses++; wrong += $4 != "n2" }
    END { for (t in at) { crashes++; wrong += at[t] != 3 } exit wrong || !pauses || !crashes }' stored || wrong "$(cat stored)"

# Damage reaches unsynced files, hits one small file as often as a family of logs, and is stored with path and offset.
only 'from ready' 'until 10s' 'every 300ms' 'damage-flip 1 10ms on n3'
simulate 0 damage.drd --model model -- sh cluster.sh 3
repeats damage.drd sh cluster.sh 3
"$drd" log --kind fault damage.drd | grep -q " $PWD/n3/a-directory-with-a-long-name/meta [0-9]" || wrong "no path and offset"
awk '$3 == "damage" { all++; meta += $7 ~ /meta$/; pid += $7 ~ /pid$/ } END { exit pid || meta < all / 4 }' stored ||
    wrong "$(grep damage stored)"
only 'from ready' 'until 3s' 'every 300ms' 'damage-truncate 1 10ms on n3 files *-name/4.* *.none'
simulate 0 pattern.drd --model model -- sh cluster.sh 3
[ "$(run_fact pattern.drd plan | awk '$3 == "damage" { print $7 }' | sort -u)" = "$PWD/n3/a-directory-with-a-long-name/4.log" ] ||
    wrong "damage does not keep to its pattern"
leave
