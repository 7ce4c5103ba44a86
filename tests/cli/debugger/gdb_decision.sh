#!/bin/sh
# The first screen's command stops gdb at the decision of a node in C, whose step begins with a read. The run was
# downloaded, and gdb lists the source of a clone.
# long: it builds and simulates the example cluster
# needs: gdb
example=$(cd "$(dirname "$0")/../../../docs/examples/cluster" && pwd)
[ "$(uname -m)" = x86_64 ] && command -v gdb >/dev/null || exit 77
. "$(dirname "$0")/../raft/decision.inc"
. "$(dirname "$0")/../lib.sh"
export DEBUGINFOD_URLS=''

# With these timeouts, n1 leads first, and n3 asks first after the restart.
mkdir job clone
cp "$example"/* job
sed -i 's/ELECTION_MS + random/ELECTION_MS + (r->id == 2) * 4000 + (r->id == 3) * 700/' job/raft.c
cp job/*.[ch] clone
make -s -C job
expect 1 env -C job "$drd" simulate --seed 1 --keep failure -o run.drd -- sh test.sh
cp job/run.drd download.drd
rm -r job
cd clone

stops_at_decision ../download.drd
grep -q '^[0-9]*	 *r->voted_for = m->from;' stopped || wrong "gdb does not list the clone: $(cat stopped)"

expect 1 "$drd" triage ../download.drd
event=$(sed -n 's/^ *REPRODUCE .* --until \([^ ]*\) --gdb$/\1/p' out | head -n 1)
echo >>raft.c
expect 0 "$drd" replay ../download.drd --until "$event" --gdb --gdb-args -batch
has '^#0 .* on_request_vote '
has '^drd: raft.c differs from the file that ran'
leave
