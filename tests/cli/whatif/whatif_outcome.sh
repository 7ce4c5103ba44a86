#!/bin/sh
# drd whatif counts each kind of failure, and its seeds draw the delays of threads again within a short test.
#   whatif_outcome.sh BUILD SCRATCH
. "$(dirname "$0")/../lib.sh"
[ "$(uname -m)" = x86_64 ] || exit 77
export DRD_STORE="$scratch/store"

# again STATUS SCRIPT
again() {
    rm -f run.drd
    "$drd" simulate -o run.drd -- sh -c "$2" >out 2>err || true
    expect "$1" "$drd" whatif -j 1 --seeds 2 run.drd
}
again 0 true
has '^UNCHANGED  0 of 2 failed; healthy'
again 1 'exit 3'
has '^UNCHANGED  2 of 2 failed, 2 with the same fingerprint'
again 125 'echo running 1 test'
grep -q 'before the test had ended' err || wrong 'no reason is given'

cat >race.c <<'END'
#include <assert.h>
#include <pthread.h>
#include <unistd.h>
static volatile int ready;
static void *prepare(void *nothing)
{
    getppid();
    ready = 1;
    return nothing;
}
int main(void)
{
    pthread_t thread;
    pthread_create(&thread, NULL, prepare, NULL);
    usleep(300);
    assert(ready);
    return pthread_join(thread, NULL);
}
END
cc -g -pthread -o race race.c
expect 1 "$drd" explore -j 1 --runs 60 --chaos short --until failure -- ./race
start=$("$drd" log --all --no-pager @ | awk '/ clone/ { print $1; exit }')
expect 1 "$drd" whatif -j 1 --seeds 12 --from "$start" -o . --json @
jq -e '.unchanged | .passed > 0 and .failed > 0 and .violated == 0' out >/dev/null || wrong "the seeds rule out no luck"
for seed in 1 2 3; do
    expect 0 "$drd" replay same-$seed.drd
    has identical
done
leave
