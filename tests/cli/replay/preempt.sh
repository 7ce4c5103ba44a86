#!/bin/sh
# Threads that make no call are preempted, and a replay finds the same iteration, with and without the tracer.
#   preempt.sh BUILD SCRATCH
# long: it builds its programs, and replays them for each case
# needs: go computing trace
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
node=$1/tests/nodes/computing
trace=$1/tests/tools/trace
[ "$(uname -m)" = x86_64 ] || { echo "only x86-64 preempts exactly"; exit 77; }

# record NAME [OPTION...] -- COMMAND...: leaves NAME.drd, and its interruptions in NAME.log.
record() {
    name=$1
    shift
    expect 0 env DRD_NODE=n "$drd" record --timeout 120 -o "$name.drd" "$@"
    "$drd" log "$name.drd" --kind interrupted >"$name.log" || wrong "$name: no thread was interrupted"
}

# exact NAME [OPTION...] -- COMMAND...
exact() {
    record "$@"
    grep -q 'preempted' "$1.log" || wrong "$1: no exact preemption"
    expect 0 "$drd" replay "$1.drd"
}

# prints WORDS ARGUMENT...
prints() {
    words=$1
    shift
    expect 0 timeout 300 "$trace" "$@"
    grep -q "$words" out || wrong "trace $*: no '$words'"
}

for mode in multiplies scans copies phases recurses waits timer urgent faults handles generates repeats \
    mutex spinlock polled-lock; do
    exact $mode -- "$node" $mode
    ! grep -q 'interrupted as' $mode.log || wrong "$mode: interrupted by time"
done
expect 0 "$drd" replay --json repeats.drd
jq -e '.verified and .verdict == "identical"' out >/dev/null || wrong "a later round is not exact"
grep -q 'while waiting' waits.log || wrong "a loop that waits is not recognized"
exact held --chaos --seed 1 -- "$node" urgent

# The tracer finds the same points, and goes back over them. `sample_take` is hit once for each signal.
for mode in scans faults; do
    prints ' events$' events $mode.drd n@1
done
handler=$(nm "$node" | awk '$3 == "sample_take" { print $1 }')
prints '^100 hits' hits urgent.drd n@1 "$handler"
prints ' moves back, 0 inexact' back timer.drd n@1 "$handler"

# A breakpoint under the jump is hit in every round, and changes nothing.
record moves -- "$node" moves
rounds=$(tail -n 1 out)
site=$(sed -n 's/.*\[1\] preempted at 0x\([0-9a-f]*\).*/\1/p' moves.log | tail -n 1)
prints '^ended at' hits moves.drd n@1 "$site"
[ "$(sed -n 's/ hits$//p' out)" -ge $((rounds - 1)) ] || wrong "fewer hits than the $rounds rounds"

# A loop without room for a jump is interrupted by time, and the run says so.
record in-place -- "$node" in-place
expect 2 "$drd" replay --json in-place.drd
jq -e '.verdict == "unknown" and .verified == false and .inexact_preemptions > 0' out >/dev/null ||
    wrong "JSON calls an inexact replay verified"
expect 2 "$drd" replay -v in-place.drd
lacks identical
has 'events: not verified'
has 'inexact preemptions: the calls match, but the memory may differ'
expect 0 "$drd" show in-place.drd
grep -q 'at a point that a replay finds by time' out || wrong "drd show does not count the interruptions by time"

# The rounds differ only in a word of a file's mapping that is executable, as code is after a breakpoint.
cat >executable.c <<'END'
#include <pthread.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

static _Alignas(4096) long rounds[512] = {1};
static volatile int stop;

static void *work(void *nothing)
{
    while (!stop)
        __atomic_fetch_add(rounds, 1, __ATOMIC_RELAXED);
    return nothing;
}

int main(void)
{
    pthread_t worker;
    mprotect(rounds, sizeof rounds, PROT_READ | PROT_WRITE | PROT_EXEC);
    pthread_create(&worker, NULL, work, NULL);
    while (__atomic_load_n(rounds, __ATOMIC_RELAXED) == 1)
        usleep(30000);
    stop = 1;
    pthread_join(worker, NULL);
    printf("%ld\n", *rounds);
}
END
cc -O2 -pthread -o executable executable.c
exact executable -- ./executable

# A replay that cannot reach the recorded state stops at that preemption, although the output would be the same.
record random -- "$node" random
event=$(sed -n '1s/^n@\([0-9]*\) .*/\1/p' random.log)
expect 1 "$drd" replay random.drd
has "diverged at n@$event, .* in interrupted"
has 'did not reach the state in which it was preempted'

# An earlier round had the same state, except for a word that the recorder did not watch. A replay then compares all
# memory. It may find the right round, because it skips as many visits as the recorder has counted.
record compared -- "$node" repeats-out-of-sight
expect 0 "$drd" show compared.drd
lacks INEXACT
if "$drd" replay compared.drd >out 2>err; then
    has 'identical to the end'
else
    has 'likely cause: at event .* could not verify|events: not verified'
fi

# The digest leaves out the environment, so a replay without the secret gives the same answer. The padding keeps
# the secret out of the vector registers.
export API_TOKEN=4f9c1e7ab2d84c55
padding=$(printf %0200d 0)
record secret -- env -i "A=$padding" "API_TOKEN=$API_TOKEN" "Z=$padding" "$node" repeats-out-of-sight
"$drd" replay secret.drd >with 2>err || true
unset API_TOKEN
"$drd" replay secret.drd >out 2>err || true
[ "$(grep -c 'identical to' with)" = "$(grep -c 'identical to' out)" ] || wrong "a missing secret changes the digest"

# A digest takes too long in a larger process.
record unverified -- "$node" repeats-in-huge
event=$(sed -n '/not verified as unique/s/^n@\([0-9]*\) .*/\1/p' unverified.log)
expect 0 "$drd" show --json unverified.drd
grep -q '"unverified": *1' out || wrong "drd show does not count the unverified point"
if "$drd" replay unverified.drd >out 2>err || [ $? -eq 2 ]; then
    has 'events: not verified'
    has '^1 inexact preemption'
else
    has "likely cause: at event $event .* could not verify"
fi

command -v go >/dev/null || { echo "no go: see tests/lib/packages.sh"; exit 77; }
GOFLAGS='' GOTOOLCHAIN=local go build -o goroutines "$here/../../nodes/computing.go"
exact goroutines -- ./goroutines
leave
