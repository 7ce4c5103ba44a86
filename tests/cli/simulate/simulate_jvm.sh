#!/bin/sh
# `jvm timed` changes the runs of a JVM, and no others. A JVM's test may run ldd, which tries a 32-bit loader.
#   simulate_jvm.sh BUILD SCRATCH
# needs: like_jvm
node=$(cd "$1" && pwd)/tests/nodes/like_jvm
. "$(dirname "$0")/../lib.sh"

touch libjvm.so libother.so
printf 'jvm timed\nmemory 16M\n' >timed
printf 'memory 16M\n' >untimed

send_takes() { # PLAN LIBRARY LEAST MOST, in ms
    expect 0 "$drd" simulate --plan "$1" -o "send-$1-$2.drd" -- "$node" "$2" send
    [ "$(cat out)" -ge "$3" ] && [ "$(cat out)" -le "$4" ] || wrong "$1, $2: a megabyte took $(cat out) ms"
}
send_takes timed libjvm.so 15 20
send_takes timed libother.so 0 2
send_takes untimed libjvm.so 0 2

# Preallocated files need no memory. A replay compares each byte that the program writes.
expect 0 "$drd" simulate --plan timed -o zeros.drd -- "$node" libjvm.so zeros
expect 0 "$drd" replay zeros.drd
expect 1 "$drd" simulate --plan untimed -o full.drd -- "$node" libjvm.so zeros

for plan in timed untimed; do
    expect 0 "$drd" simulate --plan $plan -o wake-$plan.drd -- "$node" libjvm.so wake
    expect 0 "$drd" replay wake-$plan.drd
done

printf 'jvm timed\nturns ordered\n' >ordered
for plan in timed ordered; do
    expect 0 "$drd" simulate --plan $plan -o compile-$plan.drd -- "$node" libjvm.so compile
    [ "$(cat out)" = 0 ] || wrong "$plan: another thread ran during a compilation"
done
expect 0 "$drd" simulate --plan untimed -o overtaken.drd -- "$node" libjvm.so compile
[ "$(cat out)" -gt 0 ] || wrong "no thread ran during a compilation without the setting"

ticks_take() { # PLAN LOOP LEAST MOST: sleeps for 2,000 ticks, which take about 2 s
    expect 0 "$drd" simulate --plan "$1" -o "$2-$1.drd" -- "$node" libjvm.so "$2"
    read -r sleeps ms <out
    [ "$sleeps" -ge "$3" ] && [ "$sleeps" -le "$4" ] && [ "$ms" -lt 2050 ] || wrong "$1, $2: $sleeps sleeps, $ms ms"
}
ticks_take timed wheel 180 250
ticks_take timed count 2000 2000
ticks_take untimed wheel 1900 2000

expect 0 "$drd" simulate --plan timed -o status.drd -- "$node" libjvm.so status
grep -q '^SigCgt:.0000000000000004$' out || wrong "the status does not say that SIGQUIT is caught"

# A JVM finds its main class in the default store, and nothing else there.
mkdir -p .drd/built .drd/runs
expect 0 "$drd" simulate --plan timed -o built.drd -- sh -c 'exec 3<libjvm.so; [ -e .drd/built ] && [ ! -e .drd/runs ]'
expect 1 "$drd" simulate --plan timed -o hidden.drd -- sh -c '[ -e .drd/built ]'

# A question to a 32-bit loader fails as on a machine without one. Any other use ends the simulation.
{ printf '\177ELF\1\1\1'; head -c 100 /dev/zero; } >ld-linux.so.2
chmod +x ld-linux.so.2
expect 0 "$drd" simulate -o query.drd -- sh -c '! ./ld-linux.so.2 --version && ! ./ld-linux.so.2 --verify /bin/sh'
expect 125 "$drd" simulate -o use.drd -- sh -c './ld-linux.so.2 ./program; true'
grep -q 'ld-linux.so.2 cannot be simulated' err || wrong "the reason is missing"
leave
