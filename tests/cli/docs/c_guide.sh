#!/bin/sh
# The commands of docs/c.md print what the page shows, and its job is red for a violation in a test that passes.
#   c_guide.sh BUILD SCRATCH
# long: it records a suite four times, and searches it
# needs: git
here=$(cd "$(dirname "$0")" && pwd)
[ "$(uname -m)" = x86_64 ] || exit 77
. "$here/../lib.sh"
. "$here/guide.inc"
. "$here/../diff/diff_changes.inc"
export DEBUGINFOD_URLS='' DRD_STORE="$scratch/drd-runs"

cp "$here"/../../nodes/probed/suite/drd.probes "$here"/../../nodes/probed/suite/raft.h "$here"/../../nodes/probed/suite/tests.c .
printf 'check:\n\t@./tests cmocka election/three_voters replication/conflict heap/malloc\n' >Makefile
git init -q .
good=$(commit Makefile drd.probes raft.h tests.c)
cc -g -o tests tests.c -lcmocka
expect 0 "$drd" record --keep failure -- make check
refuse 128 '*name it as @passed*' "$drd" explain
follow 'docs/c.md#1. See what DRD checks'
follow 'docs/c.md#4. Look for rare failures' '--for 2min=>--runs 2'

job=$(sed -n 's/^    \(drd record --keep .*\)/\1/p' "$root/docs/c.md")
job_run() { PATH=$(dirname "$drd"):$PATH sh -c "$job"; }
: >known.txt
expect 0 job_run

# The last node takes another command, and no test notices that.
sed -i 's/{r->current_term, command}/{r->current_term, command + (r->id == 3)}/' raft.h
sed -i 's/election.three_voters //' Makefile
commit Makefile raft.h >/dev/null
cc -g -o tests tests.c -lcmocka
expect 1 job_run
grep -q 'State Machine Safety' drd.xml || wrong "the job's report lacks the violation"
follow 'docs/c.md#3. Read a red job' "4f1c2aa=>$good"
leave
