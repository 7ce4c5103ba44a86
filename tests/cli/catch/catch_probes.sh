#!/bin/sh
# A search guesses its probe file from a short part of a run, and probes every run of a project's own Raft.
#   catch_probes.sh BUILD SCRATCH
# long: it builds Go tests, and searches them
# needs: go
here=$(cd "$(dirname "$0")" && pwd)
[ "$(uname -m)" = x86_64 ] || exit 77
command -v go >/dev/null || { echo "no go: see tests/lib/packages.sh"; exit 77; }
. "$here/projects/lib.sh"
export GOFLAGS='' GOTOOLCHAIN=local CGO_ENABLED=0
project own
mkdir ../.git
cp member.go member.plain
sed -i 's/^\tcommitIndex int$/&\n\tmachine chan applied/' member.go
go test -tags applies -c -o ledger.test
mv member.plain member.go

guess_of() {
    python3 -c 'import sqlite3, sys
print(sqlite3.connect(sys.argv[1]).execute("SELECT value FROM fact WHERE key = ?", ["probe_file"]).fetchone()[0])' "$1"
}

# The file is the same as from the whole run, even if the short part lacks something.
for late in nothing election snapshots; do
    expect 0 env LATE=$late "$drd" simulate -o short.drd -- ./ledger.test -test.run TestLong
    cp short.drd whole.drd
    expect 0 env XDG_CACHE_HOME="$scratch/short" "$drd" triage -j 1 --strict short.drd
    expect 0 env XDG_CACHE_HOME="$scratch/whole" DRD_SLOW=guess "$drd" triage -j 1 --strict whole.drd
    guess_of short.drd >short.probes
    guess_of whole.drd >whole.probes
    cmp -s short.probes whole.probes || wrong "late $late: $(diff short.probes whole.probes)"
    has '^  *delivers ' short.probes
    rm short.drd whole.drd
done
has 'log  *n.log, n.shed' short.probes

has_searched() { [ "$(cat "$DRD_STORE"/catch-*/0/journal | grep -c '^{"case"')" -ge 6 ]; }

# timed ARGUMENT...: interrupts a timed catch after its sixth simulated run.
timed() {
    "$drd" catch -j 1 --for 1h --json --junit catch.xml --markdown catch.md "$@" >out 2>err &
    wait_for has_searched
    kill -INT $!
    wait $! || true
    rm -rf "$TMPDIR"/drd-replay.* # The signal may have ended a replay. The next replay would remove its stage.
}

timed -- go test -run TestWrites
holds '.tests[0] | .outcome == "passed" and .unchecked == 0 and .raft.commits and .simulated.processor_ns > 0'

# A workload's runs are sampled only if its Raft is a known library.
expect 0 env DRD_STORE="$scratch/all" "$drd" explore -j 1 --runs 3 --keep always -- \
    sh -c 'echo DRD ready; ./ledger.test -test.run TestWrites'
for run in "$scratch"/all/runs/*; do
    guess_of "$run" >/dev/null || wrong "$run was not probed"
done

# Only probes see this broken rule.
export BUG=cut
timed -- go test -run 'TestDuplicate$'
holds '(.warnings | length) == 1'
leave
