#!/bin/sh
# Recorded processes in a PID namespace have numbers that others bear outside of it: `drd record --timeout` and `drd fault` reach the
# recorded ones, and nobody else.
#   pid_namespace.sh BUILD SCRATCH
set -eu
# All of it in a namespace of the test's own, where the low numbers are free for bystanders.
if [ -z "${INSIDE:-}" ]; then
    unshare --pid --fork --mount-proc true 2>/dev/null || exit 77 # only root may
    INSIDE=1 exec unshare --pid --fork --mount-proc sh "$0" "$@"
fi
. "$(dirname "$0")/../lib.sh"

# The recorded processes are called 1 to 4 or so where they are; the bystanders 2 to 40 and some.
echo 1 >/proc/sys/kernel/ns_last_pid || true # The harness has used the first numbers.
bystanders=
for _ in $(seq 40); do
    sleep 600 &
    bystanders="$bystanders $!"
done
sleeping() { [ "$(pgrep -cx sleep)" = "$1" ] && [ "$(pgrep -cx -r S sleep)" = "$1" ]; }
wait_for sleeping 40
all_there() {
    for pid in $bystanders; do
        kill -0 "$pid" 2>/dev/null || wrong "$1: bystander $pid was ended"
        read -r _ _ state _ <"/proc/$pid/stat" && [ "$state" = S ] || wrong "$1: bystander $pid is in state $state"
    done
}
inside() { # the words of a command that starts nodes in a namespace of their own, and waits
    echo 'unshare --pid --fork sh -c "
        DRD_NODE=n1 sh -c \"trap : TERM; while :; do sleep 600; done\" &
        DRD_NODE=n2 sleep 600 &
        wait"'
}

expect 124 "$drd" record --strict -o run.drd --timeout 1 -- sh -c "$(inside)"
all_there "--timeout"
wait_for sleeping 40 # A killed process takes a moment to go.

# The faults come when both nodes sleep. A process that is still starting would escape them.
expect 0 "$drd" record --strict -o run.drd --timeout 60 -- sh -c "$(inside) &
    until [ \$(pgrep -cx -r S sleep) = 42 ] && '$drd' fault pause n1 n2; do :; done
    '$drd' fault resume n1 n2 && '$drd' fault cut n1 n2 && '$drd' fault heal && '$drd' fault kill n1 && '$drd' fault kill n2"
all_there "drd fault"
[ "$("$drd" show run.drd | grep -cE '^n[12] .*SIGKILL')" = 3 ] || wrong "not the nodes were killed: $("$drd" show run.drd)"
kill $bystanders
