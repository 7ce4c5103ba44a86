#!/bin/sh
# A search tells a long test from a hang, and ends at once when its time is over.
. "$(dirname "$0")/../lib.sh"
export DRD_STORE="$scratch/store"

cat >nap.c <<'END'
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static void *tick(void *nothing)
{
    for (;;)
        sleep(20);
    return nothing;
}

int main(int argc, char **argv)
{
    struct timespec start;
    clock_gettime(CLOCK_REALTIME, &start);
    if (!strcmp(argv[1], "deadlock")) {
        static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
        pthread_t ticker;
        pthread_create(&ticker, NULL, tick, NULL);
        pthread_mutex_lock(&lock);
        pthread_mutex_lock(&lock);
    }
    if (!strcmp(argv[1], "never") || (argc > 2 && start.tv_nsec / 1000 % 3 == atoi(argv[2])))
        tick(NULL);
    for (int left = atoi(argv[1]); left > 0; left -= 10)
        sleep(10);
    return 0;
}
END
cc -g -pthread -o nap nap.c
journal() { jq -rs "$1" "$(grep -l . "$DRD_STORE"/explore/*/journal)"; }
search() {
    rm -rf "$DRD_STORE"
    wanted=$1
    shift
    expect "$wanted" "$drd" explore --jobs 1 --chaos none "$@"
}

search 0 --runs 3 -- ./nap 500
[ "$(journal 'map(.kind // "longer") | join(" ")')" = "longer healthy healthy healthy" ] || wrong "a long test did not pass"
search 1 --runs 1 --limit 300 -- ./nap 500

# A resumed search keeps the higher limit, and the reason is given.
search 125 --runs 1 -- ./nap never
expect 125 "$drd" explore --jobs 1 --chaos none --resume --runs 3 -- ./nap never
grep -q 'still running after 3840 s of simulated time, and no run has passed' err || wrong "no reason"
[ "$(journal 'map(.kind // "longer") | join(" ")')" = "longer broken broken" ] || wrong "the limit was raised twice"

search 1 --runs 1 -- ./nap deadlock
[ "$(journal 'map(.kind) | join(" ")')" = hang ] || wrong "a deadlock got more time"

# A long test that hangs with some seeds.
search 1 --seeds 1..12 -- ./nap 200 0
[ "$(journal 'any(.kind == "healthy") and any(.kind == "hang" and (.plan | contains("limit 640")))')" = true ] ||
    wrong "no hang in a long test"
leave
