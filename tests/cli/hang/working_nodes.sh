#!/bin/sh
# DRD replays a node for its waits only if the cluster had stopped committing when the test failed.
. "$(dirname "$0")/../lib.sh"
[ "$(uname -m)" = x86_64 ] || exit 77

cat >node.c <<'END'
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

static void *work(void *nothing)
{
    pthread_mutex_lock(&lock);
    pthread_mutex_lock(&lock);
    return nothing;
}

int main(int count, char **word)
{
    static char log[2000];
    const int id = atoi(word[1]);
    pthread_t worker;
    pthread_create(&worker, NULL, work, NULL);
    for (int commit = 0; commit < atoi(word[2]); commit++) {
        strcat(log, commit ? ", [1, \"x\"]" : "[1, \"x\"]");
        dprintf(1, "DRD state {\"id\": %d, \"term\": 1, \"vote\": 1, \"role\": \"%s\", \"commit\": %d, \"log\": [%s]}\n", id,
                id == 1 ? "leader" : "follower", commit, log);
        usleep(10000);
    }
    pause();
}
END
cc -g -pthread -o node node.c

# fails COMMITS: the test fails after one second, and a commit takes 10 ms.
fails() {
    expect 1 "$drd" simulate -o "$1.drd" -- sh -c "
        for i in 1 2 3; do DRD_NODE=n\$i ./node \$i $1 >n\$i.log & done; sleep 1; echo 'FAIL: wrong sum'; exit 1"
    expect 0 "$drd" explain -v "$1.drd"
    has 'wrong sum'
}

fails 70
has 'node.c:12, in work'
fails 150
lacks 'in work'
leave
