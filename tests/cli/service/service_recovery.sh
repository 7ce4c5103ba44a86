#!/bin/sh
# Kills at each step of a recovery, and a server's log as --failed.
#   service_recovery.sh BUILD SCRATCH
# long: a simulated run for each step of a recovery
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
export DRD_STORE="$scratch/.drd"
unset PORT
cc -g -o recovering "$here/servers/recovering.c"

nodes() { printf '%s: %s\n' a "$1" b "$1" c "$1" >Procfile; }
has() { cat out err | grep -q -- "$1" || wrong "missing '$1': $(tail -n 3 out err)"; }
lacks() { ! grep -q -- "$1" out err || wrong "unwanted '$1'"; }
service() { "$drd" "$@" Procfile --put 'PUT /KEY/VALUE' --get 'GET /KEY'; }

# A script restarts a server once. Its model draws no fault by time, and the server has 11 + 10 steps.
cat >start.sh <<'END'
follower() { DRD_NODE=${NAMED:+b} PORT=5100 sh -c "${WRAPPER:-} exec ./recovering 1 $1" & }
DRD_NODE=${NAMED:+a} PORT=5000 ./recovering 1 0 &
sleep 0.1
follower "$1"
sleep 1
kill $!
sleep 0.1
follower "$1"
sleep 8
END
model() { printf '%s\n' 'from 0' 'every 1000s' 'messages 0' 'vary 0' "$@" >model; }
script() {
    window=$1
    shift
    rm -f script.drd
    "$drd" simulate -o script.drd "$@" -- sh start.sh "$window" >out 2>err || true
    has 'steps 11+10'
    run_fact script.drd plan >stored
    kills=$(grep -c ' kill \| crash ' stored || true)
}

model
script 14 --seed 2 --model model
has 'step 14 .* is incomplete'
export NAMED=1
for step in 1 2 5 8 12 19; do
    script $step --seed 2 --model model
    has "step $step .* is incomplete"
done
script 0 --seed 2 --model model
[ "$kills" = 16 ] || wrong "$kills kills instead of 8 in each phase"
script 11 --seed 7 --model model
grep -q ' crash b' stored || wrong "no power failure"

# The wrapper's steps get no kill.
WRAPPER='mkdir busy || echo interrupted; rmdir busy;' script 0 --seed 2 --model model
lacks interrupted

# Some seeds and some models have no such kills.
script 1 --seed 1 --model model
[ "$kills" = 0 ] || wrong "seed 1 has kills"
for line in 'kill 0' 'kill 1 1s on a' 'until 1s'; do
    model 'crash 0' "$line"
    script 1 --seed 2 --model model
    [ "$kills" = 0 ] || wrong "kills despite '$line'"
done

# The stored plan repeats a run without the model.
nodes './recovering 1 0'
expect 0 service simulate --seed 4 --faults -o drawn.drd
run_fact drawn.drd plan >plan
expect 0 service simulate --seed 4 --plan plan -o planned.drd
[ "$("$drd" log drawn.drd | cksum)" = "$("$drd" log planned.drd | cksum)" ] || wrong "the plan gives another run"

# A member that has lagged is killed while it installs the snapshot.
nodes './recovering 1 21'
printf 'workload\nat 9 operate b lag 5\n' >plan
model 'until 12s' 'crash 0'
expect 1 service simulate --seed 3 --model model --plan plan
has 'step 21 .* is incomplete'

# Without requests no member lags, which saves time.
nodes './recovering 1 3'
printf '%s\r\n' '10:00:00 ERROR cannot reach a peer' '10:00:09 INFO starting' \
    'fatal: step 4 of /var/lib/progress is incomplete' '    at main.c:12' >log
expect 1 "$drd" catch Procfile -j 1 --runs 20 --failed log
has '^FAILED .* as in the log, in run [2-4] '
has '^MATCHED '

# Another failure does not end the search.
echo 'fatal: step 4 is complete' >log
expect 1 "$drd" catch Procfile -j 1 --runs 20 --failed log
has '^OTHER .* not as in the log'
has '^UNMATCHED '

# A line that passing runs print is no failure.
nodes './recovering 1 0'
echo 'snapshot after 3 ms' >log
expect 0 service catch --runs 1 --failed log --json
has '"state": *"unmatched"'

: >log
refuse 128 '*log: found no failing line*' service catch --failed log
refuse 128 '*absent: No such file*' service catch --failed absent
refuse 129 '*takes --failed once*' service catch --failed log --failed log
leave
