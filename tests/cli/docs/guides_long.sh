#!/bin/sh
# The commands of the guides that build a Go test.
#   guides_long.sh BUILD SCRATCH
# long: three searches with their experiments, and forty recordings
# needs: cargo gdb go
here=$(cd "$(dirname "$0")" && pwd)
for tool in go cargo; do command -v $tool >/dev/null || { echo "no $tool: see tests/lib/packages.sh"; exit 77; }; done
[ "$(uname -m)" = x86_64 ] || exit 77
. "$here/../lib.sh"
. "$here/guide.inc"
. "$here/../debugger/gdb.inc"
export GOFLAGS='' GOTOOLCHAIN=local DRD_STORE="$scratch/store" DEBUGINFOD_URLS=''
unset RUST_BACKTRACE # Printing a backtrace takes longer than the rest of a rerun.
examples

# The searches count runs, because a time limit would depend on the machine's load. They have one job, because
# the first of several to fail may show another line.
# On several processors, one native run of the Go example in a thousand fails, and DRD may then keep a recording instead.
alone="taskset -c $(sed -n 's/^Cpus_allowed_list:.*[^0-9]//p' /proc/self/status) drd catch"
counted="drd catch=>$alone --jobs 1 --runs 1000"
follow docs/failed-test.md "$counted"
grep -q 'class="threads of' docs/examples/flaky/flaky.html || wrong "the report lacks the lanes of the guide's picture"

examples
cd docs/examples/flaky
follow docs/agents.md "drd catch=>$alone" '--for 2min=>--jobs 1 --runs 1000' "drd verify=>sed -i '19{h;d};20G' apply_test.go; drd verify"
grep -q '^CURED' out || wrong "the agent's fix is not verified"
cd "$scratch"

follow 'docs/stalls.md#Waits and deadlocks'

follow 'docs/drd-replay.md#'
sed -n 's/^    (gdb) //p' "$root/docs/drd-replay.md" >typed.gdb
debug "@:$("$drd" explain --json | jq -r .cause.event)" 'source typed.gdb' backtrace
says 'RequestVote .*raft.go:144$' '^Old value = ' '^New value = ' 'adoptTerm'
leave
