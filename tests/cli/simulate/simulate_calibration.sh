#!/bin/sh
# In the simulator, a loop ends that repeats more and more work until the clock shows that it took long enough.
#   simulate_calibration.sh BUILD SCRATCH
# long: each loop that asks for a millisecond computes for about a second
. "$(dirname "$0")/../lib.sh"

cat >speed.c <<'END'
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

static volatile long sink;

static long ns(clockid_t clock)
{
    struct timespec t;
    clock_gettime(clock, &t);
    return t.tv_sec * 1000000000 + t.tv_nsec;
}

static long work_time(clockid_t clock, long count)
{
    const long start = ns(clock);
    for (long i = 0; i < count; i++)
        sink += i;
    return ns(clock) - start;
}

/* WAY NS TIMES */
int main(int argc, char **argv)
{
    const char *way = argv[1];
    const clockid_t clock = strcmp(way, "processor") ? CLOCK_MONOTONIC : CLOCK_PROCESS_CPUTIME_ID;
    if (!strcmp(way, "once"))
        return printf("%ld\n", work_time(clock, atol(argv[2]))) < 0;

    setvbuf(stdout, NULL, _IOLBF, 0);
    for (int i = 0; i < atoi(argv[3]); i++) {
        long count = 10;
        while (work_time(clock, count) <= atol(argv[2])) {
            count += strcmp(way, "adds") ? count : 100000;
            if (!strcmp(way, "prints"))
                printf("trying %ld\n", count);
        }
        printf("%ld ", count);
    }
    return puts("") < 0;
}
END
cc -O1 -o speed speed.c

expect 0 "$drd" simulate --seed 1 -o run.drd -- ./speed doubles 1000 20
mv out first
expect 0 "$drd" replay run.drd
expect 0 "$drd" simulate --seed 1 -o run.drd -- ./speed doubles 1000 20
cmp -s first out || wrong "the same seed gives another run"

for way in doubles prints processor; do
    expect 0 "$drd" simulate -o run.drd -- ./speed "$way" 1000000 2
    [ "$way" != doubles ] || expect 0 "$drd" replay run.drd
done
expect 0 "$drd" simulate --patience 1 -o run.drd -- ./speed adds 1000000 1

# Other computing still takes no time.
expect 0 "$drd" simulate -o run.drd -- ./speed once 1000000000
has '^[0-9]{2,3}$'
leave
