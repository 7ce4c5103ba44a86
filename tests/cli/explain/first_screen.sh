#!/bin/sh
# The first screen of each kind of failure fits 80 by 24, and every command shows the same one.
#   first_screen.sh BUILD SCRATCH
# long: it makes a run for each of many cases
# needs: plain_server
here=$(cd "$(dirname "$0")" && pwd)
root=$here/../../..
. "$here/../lib.sh"
[ "$(uname -m)" = x86_64 ] || exit 77
export DRD_STORE="$scratch/store" DRD_PAGER='' DEBUGINFOD_URLS=''

# Leaves the first screen of a run in `screen`, and the sections in `sections`.
explain() {
    run=$1
    "$drd" explain "$run" >out 2>err || true
    sed -E '/^[A-Z]{4,}( [A-Z]+)? /,$d' out | sed '$d' >screen
    sed -E -n '/^[A-Z]{4,}( [A-Z]+)? /,$p' out >sections
    grep -q '^\(error\|warning\)' screen || wrong "$run: no diagnostic"
    [ "$(wc -l <screen)" -le 22 ] || wrong "$run: the first screen has $(wc -l <screen) rows"
    [ "$(wc -L <screen)" -le 80 ] || wrong "$run: the first screen has $(wc -L <screen) columns"
    tail -n 1 screen | grep -q ' drd [a-z]' || wrong "$run: no command ends the first screen"
}

simulate() {
    name=$1
    shift
    ! "$drd" simulate --seed 1 -o "$name.drd" -- "$@" >out 2>err || wrong "$name passed"
    explain "$name.drd"
}

shows() {
    for pattern; do
        grep -q -e "$pattern" screen || wrong "$run: the first screen lacks '$pattern'"
    done
}

# ---- Raft: the cause is the title ----
for trace in "$root"/traces/T*.drd; do
    cp "$trace" .
    explain "$(basename "$trace")"
    class=$(basename "$trace" .drd)
    grep -q "^also: rule $class " screen || shows "^[a-z]*\[$class\]: " '^rule: '
done
explain T04.drd
shows '^Result: State Machine Safety violated' '^>      3  2 "x=A" a  *3 no-op '
! grep -q 'drd replay' screen || wrong "a replay is offered although the programs are missing"

# ---- a terminal gets the first screen and the chain ----
terminal() {
    DRD_PAGER='cat -' NO_COLOR=1 script -qec "stty cols 80; '$drd' explain $* 2>err" /dev/null </dev/null | tr -d '\r' >out
    grep -o '^[A-Z]\{4,\}' out | xargs
}
for pager in '' --no-pager; do
    [ "$(terminal $pager T04.drd)" = CHAIN ] || wrong "a terminal gets other sections than the chain"
    head -n "$(wc -l <screen)" out | cmp -s - screen || wrong "a terminal gets another first screen"
    tail -n 1 out | grep -q -e ' -v' || wrong "nothing points to -v"
done
terminal -v T04.drd | grep -q 'VERDICT.*CHAIN.*EVENTS' || wrong "-v lacks sections"

# ---- a deadlock ----
cc -g -pthread -o threads "$here/../hang/deadlocks/threads.c"
simulate deadlock ./threads order
shows '^error: deadlock: 2 threads' 'thread 0 waits for a mutex that thread 1 holds' 'thread 1 took its lock here' \
    '^seen: ' '^after your fix: *drd verify deadlock.drd$'
grep -q '^DEADLOCK' sections || wrong "no section DEADLOCK"
! grep -q 'pthread_mutex_lock(' sections || wrong "the sections repeat the source"

# ---- a crash, and a failure without a cause ----
cat >crash.c <<'END'
struct entry { int term; };
static int term_of(const struct entry *last)
{
    return last->term;
}
int main(void) { return term_of(0); }
END
cc -g -o crash crash.c
simulate crash sh -c 'DRD_NODE=n1 ./crash'
shows '^error: n1 crashed with SIGSEGV in term_of$' 'return last->term; .*last = NULL'
simulate check sh -c 'echo "FAIL: 3 columns, want 4" >&2; exit 1'
shows '^error: .*3 columns, want 4' '^DRD found no cause\. It read no Raft in this run\.$' '^search for the cause: *drd shrink check.drd$'
! grep -q '^\(seen\|proved\):' screen || wrong "evidence without a cause"
! grep -q '^VERDICT' sections || wrong "a verdict on Raft for a run without Raft"
[ "$("$drd" explain --json check.drd | jq -c .diagnostic.evidence)" = null ] || wrong "JSON has evidence without a cause"
expect 0 "$drd" simulate -o passed.drd -- true
expect 2 "$drd" explain passed.drd
! grep -q '^\(error\|warning\)' out || wrong "a diagnostic for a run that passed"
[ -z "$(terminal passed.drd)" ] && grep -q '^passed: ' out || wrong "a terminal gets no outcome"

# ---- a test logs the warnings of its nodes; those that last to the failure are in SAID ----
simulate logs sh -c 'say() { for i in 1 2 3 4 5 6; do echo "10:00:0$i.000 ERROR $1"; sleep 1; done; }
    say "node1 has a stale lease"; say "node2 cannot find entry 50"; echo "FAIL: 50 is not 52"; exit 1'
grep -q '^SAID .*cannot find entry 50" 6 times' sections || wrong "the warning is missing"
! grep -q 'entry 50' screen || wrong "a hint without a link"
! sed -n '/^SAID/,/^[A-Z]/p' sections | grep -q 'stale lease' || wrong "a warning that has ended"

# ---- a node that makes no progress: its own lines and its wait, and no line of a healthy node ----
cat >mute.c <<'END'
#include <arpa/inet.h>
#include <pthread.h>
#include <stdio.h>
#include <unistd.h>
static void *load(void *unused) { sleep(600); return unused; }
int main(void)
{
    struct sockaddr_in at = {AF_INET, htons(7001), {htonl(INADDR_LOOPBACK)}};
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    pthread_t loader;
    if (bind(listener, (void *)&at, sizeof at) || listen(listener, 1) || pthread_create(&loader, 0, load, 0))
        return 2;
    fputs("opening the archive\n", stderr);
    pthread_join(loader, 0);
}
END
cc -g -pthread -o mute mute.c
cp "$1/tests/nodes/plain_server" plain
simulate mute sh -c 'DRD_NODE=n1 ./mute & DRD_NODE=n2 ./plain listen 7002 log WARN "the cache is cold" serve 200 &
    sleep 1; timeout 5 ./plain get 7001; echo "FAIL: no answer"; exit 1'
shows '^  n1  | opening the archive$' 'the main thread has waited .* for a thread to end' 'mute.c:14, in main'
! grep -q 'cache is cold' screen || wrong "a line of a healthy node"

# ---- no node stands out: only a check in the nodes' own process gets their steps ----
cat >pair.c <<'END'
#include <drd/drd.h>
#include <stdio.h>
int main(int count, char **word)
{
    for (int node = 1; node <= 2; node++)
        drd_node(node), drd_term(1), drd_vote(1, 1);
    drd_node(1), drd_role(1, 2);
    return count > 1 && puts(word[1]);
}
END
cc -I"$root/include" -o pair pair.c
simulate pair ./pair 'FAIL: 2 is not 3'
shows '^  n1@.* leads term 1$' '^  n2  *follower  *1  *n1 ' '^see the step: *drd show'
simulate apart sh -c './pair; sleep 1; echo "FAIL: 2 is not 3"; exit 1'
shows '^  n1  *stopped '
! grep -q '^  n[12]@' screen || wrong "steps of a healthy cluster"

# ---- the line of the test, far below the failure ----
cat >deep.c <<'END'
#include <assert.h>
static void walk(int depth) { assert(depth < 9); }
static void descend(int depth) { depth < 9 ? descend(depth + 1) : walk(depth); }
static void test_depth(void) { descend(0); }
int main(void) { test_depth(); }
END
cc -g -o deep deep.c
simulate deep ./deep
shows '^The test was at deep.c:4\.$'

# ---- catch, the CI summaries, JSON and the report draw the same diagnostic ----
expect 1 "$drd" catch -j 1 --runs 3 --markdown catch.md -- ./threads order
[ "$(grep -c '^FAILED' out)" -eq 1 ] || wrong "catch does not print FAILED once"
sed '1,/^FAILED/d; /^KEPT/,$d' out >caught
explain @
cmp -s caught screen || wrong "catch and explain differ: $(diff caught screen)"
expect 1 "$drd" triage --markdown triage.md "$DRD_STORE"
for summary in catch.md triage.md; do
    sed -n 's/^    //p' $summary >block
    ! grep -v '^$' screen | grep -q -v -x -F -f block || wrong "$summary lacks a row of the first screen"
done
title=$(sed -n '1s/^error: //p' screen)
[ "$("$drd" explain --json | jq -r '.diagnostic | "\(.evidence) \(.title)"')" = "seen $title" ] || wrong "JSON has another title"
expect 0 "$drd" report -o page.html
sed '/<\/section>/q' page.html | sed '1,/<body/d' >top
grep -q -F "<h1>$title</h1>" top || wrong "the report has another title"
grep -q 'pthread_mutex_lock(&amp;journal)' top || wrong "the top of the report has no source"

# ---- the manual lists every section ----
sed -n 's/^SECTION([A-Z_]*, "\([^"]*\)".*/\1/p' "$root/src/explain/doc/sections.def" | sort -u >headings
[ "$(wc -l <headings)" -ge 20 ] || wrong "the table of sections was not read"
while read -r heading; do
    grep -q "^|.*\`$heading\`.*|.*|\$" "$root/docs/drd-explain.md" || wrong "docs/drd-explain.md lacks $heading"
done <headings
leave
