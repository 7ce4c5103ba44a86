#!/bin/sh
# A search shortens the loops of a program that polls a clock, but not those of a program that works.
# long: searches over programs that keep a processor busy
[ "$(uname -m)" = x86_64 ] || exit 77
. "$(dirname "$0")/../lib.sh"

cat >loop.c <<'END'
#include <string.h>
#include <time.h>
#include <unistd.h>
#include <x86intrin.h>

static double now(void)
{
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return t.tv_sec + t.tv_nsec / 1e9;
}

int main(int argc, char **argv)
{
    const double start = now();
    if (!strcmp(argv[1], "polls"))
        while (now() - start < 0.6) {}
    while (!strcmp(argv[1], "serves"))
        now();
    if (!strcmp(argv[1], "counter")) /* The simulated counter runs at 2 GHz. */
        for (const unsigned long long first = __rdtsc(); __rdtsc() - first < 400000000;) {}
    for (int i = 0; !strcmp(argv[1], "works") && i < 150000; i++)
        now();
    if (!strcmp(argv[1], "sleeps"))
        sleep(1);
    return 0;
}
END
cc -O1 -o loop loop.c

# search MODE CONDITION: the condition holds for both runs.
search() {
    export DRD_STORE="$scratch/$1.store"
    expect 0 "$drd" explore --runs 2 --jobs 1 --chaos none --keep always -- ./loop "$1"
    jq -se "length == 2 and all(.kind == \"healthy\" and $2)" "$DRD_STORE"/explore/*/journal >/dev/null || wrong "$1: not $2"
    expect 0 "$drd" replay @
}

search polls '(.plan | contains("polls brief")) and .events < 50000'
search works '(.plan | contains("polls brief") | not)'
search counter '.events < 50000'

# A node that polls gets the step in the first runs, also if they fail. A node that works around `DRD ready` does not.
export DRD_STORE="$scratch/node.store"
expect 1 "$drd" explore --seeds 1..2 --jobs 2 --chaos none -- \
    sh -c 'DRD_NODE=n1 ./loop serves & sleep 1; echo DRD ready; sleep 3; echo DRD broken equal: they differ'
grep -q 'A loop polls the clock' out || wrong "the search does not say so"
jq -se 'length == 2 and all((.plan | contains("polls brief")) and .events < 100000)' "$DRD_STORE"/explore/*/journal \
    >/dev/null || wrong "a polling node was not eased"
expect 0 "$drd" explore --seeds 1..1 --chaos none -- \
    sh -c 'DRD_NODE=n1 ./loop works & sleep 0.3; echo DRD ready; DRD_NODE=n2 timeout 2.2 ./loop serves; wait'
! grep -q 'A loop polls the clock' out || wrong "work was taken for polling"

# A run says whether most of its time was charged for work.
charged() {
    expect 0 "$drd" simulate --seed 1 --plan plan -o "$1.drd" -- ./loop "$1"
    python3 -c 'import sqlite3, sys; print(*(key for key, in sqlite3.connect(sys.argv[1]).execute("SELECT key FROM fact")))' "$1.drd" |
        grep -qw charged_ns
}
echo 'loops timed' >plan
charged works || wrong "work was not charged"
! charged sleeps || wrong "a sleep was charged"
leave
