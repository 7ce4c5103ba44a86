#!/bin/sh
# A recording is resumed while one thread runs and another waits for its turn in the middle of its work. The records of each
# thread stay its own, so the new run replays.
#   follow_threads.sh BUILD SCRATCH
. "$(dirname "$0")/../lib.sh"

# The main thread reads the clock until the other thread has begun, so it loses its turn at a clock read. That read is its first
# record after the resumption, and the simulator is not asked about it.
cat >turns.c <<'END'
#include <pthread.h>
#include <time.h>
#include <unistd.h>

static int has_begun;

static void *other(void *unused)
{
    __atomic_store_n(&has_begun, 1, __ATOMIC_RELAXED);
    getppid();
    usleep(1000);
    return unused;
}

int main(void)
{
    pthread_t thread;
    struct timespec now;
    pthread_create(&thread, NULL, other, NULL);
    while (!__atomic_load_n(&has_begun, __ATOMIC_RELAXED))
        clock_gettime(CLOCK_MONOTONIC, &now);
    return pthread_join(thread, NULL);
}
END
cc -pthread -o turns turns.c
expect 0 "$drd" record -o real.drd -- ./turns
event=$("$drd" log --kind getppid real.drd | awk '{ print $1 }')
expect 0 "$drd" simulate --follow real.drd --from "$event" -o resumed.drd
expect 0 "$drd" replay resumed.drd

# The recording is resumed just after it has created threads. On one processor, the kernel starts them later still.
cat >late.c <<'END'
#include <pthread.h>
#include <unistd.h>

static void *other(void *unused)
{
    return unused;
}

int main(void)
{
    pthread_t thread;
    pthread_create(&thread, NULL, other, NULL);
    getppid();
    return pthread_join(thread, NULL);
}
END
cc -pthread -o late late.c
expect 0 "$drd" record -o late.drd -- ./late
event=$("$drd" log --kind 'clone*' late.drd | awk -F '[@ ]' '{ event = $1 "@" $2 + 1 } END { print event }')
processor=$(sed -n 's/^Cpus_allowed_list:[^0-9]*\([0-9]*\).*/\1/p' /proc/self/status)
for _ in 1 2 3; do
    expect 0 timeout 20 taskset -c "$processor" chrt --batch 0 "$drd" simulate --follow late.drd --from "$event" -o resumed.drd
done
leave
