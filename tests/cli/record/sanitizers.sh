#!/bin/sh
# Builds with AddressSanitizer, ThreadSanitizer and UBSan are recorded, simulated, replayed, probed and explained.
#   sanitizers.sh BUILD SCRATCH
# long: it builds and probes a cluster with each sanitizer
probed=$(cd "$(dirname "$0")/../../nodes/probed" && pwd)
[ "$(uname -m)" = x86_64 ] || exit 77
. "$(dirname "$0")/../lib.sh"
export DEBUGINFOD_URLS='' UBSAN_OPTIONS=halt_on_error=1
holds() { jq -e "$1" out >/dev/null || wrong "$sanitizer, $how: not true: $1"; }

cat >bugs.c <<'END'
#include <limits.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
static int term = INT_MAX - 2;
static void *term_raise(void *unused)
{
    term++; /* thread */
    return unused;
}
int main(int argc, char **argv)
{
    pthread_t other;
    volatile int *log = calloc(4, sizeof *log);
    pthread_create(&other, NULL, term_raise, NULL);
    if (!strcmp(argv[1], "thread"))
        term++; /* thread */
    pthread_join(other, NULL);
    free((void *)log);
    if (!strcmp(argv[1], "address"))
        return log[1]; /* address */
    if (!strcmp(argv[1], "undefined"))
        term += argc; /* undefined */
    return 0;
}
END

for sanitizer in address:1:heap-use-after-free thread:66:'data race' undefined:1:'signed integer overflow'; do
    words=${sanitizer##*:} code=${sanitizer#*:}
    code=${code%%:*} sanitizer=${sanitizer%%:*}
    lines=$(grep -n "/\* $sanitizer" bugs.c | cut -d: -f1 | paste -sd'|')
    cc -g -fsanitize="$sanitizer" -pthread -o bugs bugs.c
    for how in record simulate; do
        rm -f ./*.drd
        expect 0 "$drd" $how -o clean.drd -- ./bugs none
        expect 0 "$drd" replay clean.drd
        expect 0 "$drd" explain --exit-code clean.drd

        expect "$code" "$drd" $how -o bug.drd -- ./bugs "$sanitizer"
        expect 0 "$drd" replay bug.drd
        expect 2 "$drd" explain --json bug.drd
        holds ".failure | .kind == \"sanitizer\" and (.message | contains(\"$words\")) and (.place | test(\"bugs.c:($lines)$\"))"
    done

    # The cluster has fixed ports, so the recording is of one node.
    how=probes
    cc -g -O1 -fsanitize="$sanitizer" -pthread -o halfway "$probed/halfway.c"
    # shellcheck disable=SC2016
    expect 0 "$drd" simulate -o cluster.drd -- sh -c 'for i in 1 2 3; do DRD_NODE=n$i ./halfway $i 5 logs & done; wait'
    expect 0 "$drd" explain --json --no-source --probes "$probed/halfway.probes" cluster.drd
    holds '.verdict.status == "none" and (.logs.seen | length) == 3'
    cc -g -fsanitize="$sanitizer" -o machine "$probed/machine.c"
    expect 0 "$drd" record -o node.drd -- ./machine 1 lead send
    expect 0 "$drd" probe --file "$probed/machine.probes" node.drd
    expect 0 "$drd" log node.drd
    has 'leads term 1'
done
leave
