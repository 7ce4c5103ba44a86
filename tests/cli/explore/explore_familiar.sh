#!/bin/sh
# A search does not replay a failure that it has seen, unless a replay has renamed that failure.
# long: it replays a deadlock twelve times
[ "$(uname -m)" = x86_64 ] || exit 77
. "$(dirname "$0")/../lib.sh"

cat >late.c <<'END'
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

static void *work(void *mode)
{
    pthread_mutex_lock(&lock);
    if (!strcmp(mode, "deadlock"))
        pthread_mutex_lock(&lock);
    sleep(100);
    return NULL;
}

int main(int argc, char **argv)
{
    pthread_t worker;
    pthread_create(&worker, NULL, work, argv[1]);
    sleep(5);
    fprintf(stderr, "error: timed out waiting for the worker\n");
    return 1;
}
END
cc -g -pthread -o late late.c

# search STATUS MODE [OPTION]...: sets `replayed` to the number of runs that store waits, and `names` to the fingerprints.
search() {
    wanted=$1 mode=$2
    shift 2
    export DRD_STORE="$scratch/store"
    rm -rf "$DRD_STORE"
    expect "$wanted" "$drd" explore --seeds 1..3 --jobs 1 --chaos none --keep always "$@" -- ./late "$mode"
    names=$(jq -r .fingerprint "$DRD_STORE"/explore/*/journal | xargs)
    replayed=$(python3 - "$DRD_STORE" <<'END'
import pathlib, sqlite3, sys
query = "SELECT count(*) > 0 FROM sqlite_master WHERE name = 'waits'"
print(sum(sqlite3.connect(run).execute(query).fetchone()[0] for run in pathlib.Path(sys.argv[1]).rglob("*.drd")))
END
    )
}

search 1 slow
[ "$replayed" = 1 ] || wrong "$replayed runs of one failure were replayed"
quick=$names
echo "${names%% *}" >known
search 0 slow --known known
[ "$replayed" = 0 ] || wrong "$replayed runs of a known failure were replayed"

search 1 deadlock
[ "$replayed" = 3 ] && [ "$(echo "$names" | grep -o DEADLOCK | wc -l)" = 3 ] || wrong "a deadlock was missed: $names"

# Later runs of a deadlock are not kept, and get its name without a replay.
expect 1 "$drd" explore --runs 11 --jobs 1 --chaos none --json -- ./late deadlock
jq -e '.groups | length == 1 and .[0].count == 11' out >/dev/null || wrong "not one group"
fingerprint=$(jq -r '.groups[0].fingerprint' out)
[ "$(jq -r .text "$DRD_STORE"/explore/*/journal | uniq -c | awk '{ print $1 }' | xargs)" = "9 2" ] || wrong "not 9 replays"
expect 1 "$drd" triage --no-source @
grep -q "$fingerprint" out || wrong "triage has another fingerprint than $fingerprint"

export DRD_SLOW=familiar
search 1 slow
[ "$replayed" = 3 ] && [ "$names" = "$quick" ] || wrong "the slow path differs: $replayed, $names"
leave
