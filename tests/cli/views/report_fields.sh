#!/bin/sh
# The fields and the histories in a report are those of drd show and drd why.
#   report_fields.sh BUILD SCRATCH
# long: a question to drd why for each history
# needs: go
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
[ -x "${drd%/*}/drd_machine" ] && command -v go >/dev/null || exit 77
export DRD_STORE="$scratch/store" PATH="${drd%/*}:$PATH" PEER_TOKEN=hunter2hunter2hunter2
mkdir .git

# agrees RUN STRIDE: leaves page.html, and in `out` each value with the title of its history.
agrees() {
    expect 0 "$drd" report "$1" -o page.html
    expect 0 python3 "$here/report_fields.py" "$1" page.html "$2"
}

has() { grep -q "$1" "${2:-out}" || wrong "no $1"; }
lacks() { ! grep -q "$1" "${2:-out}" || wrong "unwanted $1"; }

has_no_fields() {
    expect 0 "$drd" report "$@" -o page.html
    [ ! -s err ] || wrong "$*: a message"
    lacks 'class="fields"\|class="history"\|This run is long' page.html
}

# A value gets its own history, and not that of a namesake on its line.
cp "$here/../explain/source/namesakes.c" .
cc -g -o namesakes namesakes.c
expect 134 "$drd" record -o "it's.drd" -- ./namesakes 3
agrees "it's.drd" 1
has '^self->term = 5.*: self.*term$'
has '^other->term = 7.*: other.*term$'
lacks '^term = '
has 'class="fields"' page.html
lacks 'limit of replays' page.html
lacks "$PEER_TOKEN\|<img" page.html
expect 0 "$drd" report "it's.drd" -o again.html
cmp -s page.html again.html || wrong "the same run gave another page"

# A field that is written too often has only its command, and the next field still has its history.
expect 134 "$drd" record -o busy.drd -- ./namesakes 20000
expect 0 "$drd" report busy.drd -o page.html
has '<h3>self.*term' page.html
lacks '<h3>other' page.html
has 'Histories left out: other-&gt;term in row [0-9].*limit of replays.*<code>drd why busy.drd .*other-&gt;term' page.html

has_no_fields "it's.drd" --no-source
expect 0 "$drd" pack --redact "it's.drd" -o redacted.drd
has_no_fields redacted.drd
cp "$here/../../compat/format4/deadlock.drd" gone.drd
has_no_fields gone.drd

# The nodes share a process. Node n2 reads a request that n0 wrote, in line 156.
cp -r "$here/../../../docs/examples/raft" raft
(cd raft && go test -vet=off -c -o ../raft.test)
for seed in $(seq 100); do
    rm -f vote.drd
    "$drd" simulate --seed "$seed" -o vote.drd -- ./raft.test >out 2>err || break
done
agrees vote.drd "${STRIDE:-40}" # A question takes 0.6 s here, so STRIDE=1 takes 40 s.
has "^r.votedFor = .*: n2's Raft.votedFor$"
has "^Leader: n1's Raft.role$"
lacks 'data-at="n2@.*</code> raft.go:156' page.html
leave
