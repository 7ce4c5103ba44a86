#!/bin/sh
# DRD prints a bound when a run exceeds it, and only then.
#   bounds.sh BUILD SCRATCH
root=$(cd "$(dirname "$0")/../../.." && pwd)
. "$(dirname "$0")/../lib.sh"
[ "$(uname -m)" = x86_64 ] || exit 77
export DEBUGINFOD_URLS=''

# many COUNT ENTRY appends entries. many COUNT blocks threads, each at its own lock.
cat >many.c <<'END'
#include <drd/drd.h>
#include <pthread.h>
#include <stdlib.h>
static pthread_mutex_t lock[16];
static void *take(void *which)
{
    pthread_mutex_lock(which);
    return NULL;
}
int main(int count, char **word)
{
    pthread_t thread;
    for (int i = 1; i <= atoi(word[1]); i++) {
        if (count > 2) {
            drd_append_entry(i, 1, word[2], 1);
            continue;
        }
        take(&lock[i]);
        pthread_create(&thread, NULL, take, &lock[i]);
    }
    return count > 2 ? 0 : pthread_join(thread, NULL);
}
END
cc -g -pthread -I"$root/include" many.c -o many

prints() { # prints TIMES WORDS COMMAND...
    times=$1 words=$2
    shift 2
    "$drd" "$@" >out 2>err || true
    [ -s out ] && [ "$(grep -c "$words" out)" = "$times" ] || wrong "$*: not $times times: $words"
}

for over in 0 1; do
    for side in a b; do
        # shellcheck disable=SC2046
        expect 0 env $(seq -f V%g=1 $((over * 4100))) DRD_NODE=n1 "$drd" record -o $side$over.drd -- ./many $((9 + over * 8200)) $side
    done
    prints $over 'only the first 4096 inputs' diff a$over.drd b$over.drd
    prints $over 'Over 8192 events' diff a$over.drd b$over.drd
    "$drd" simulate -o locks$over.drd -- ./many $((2 + over * 11)) >out 2>err || true
    prints $over 'only 12 of its locks' explain --no-source locks$over.drd
done
leave
