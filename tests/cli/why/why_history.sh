#!/bin/sh
# The history of a field, the nodes' own fields, and a trail that leaves its window.
#   why_history.sh BUILD SCRATCH
# long: it needs Go
# needs: go kv_client raftkv
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
[ -x "${drd%/*}/drd_machine" ] && command -v go >/dev/null || exit 77
export DRD_STORE="$scratch/store"
mkdir .git
cp "$here/../explain/source/ledger.go" .
go build -o ledger ledger.go

line_of() { grep -n "// $1\$" ledger.go | cut -d: -f1; }

# holds FILTER WORD...: of the JSON of drd WORD...
holds() {
    filter=$1
    shift
    expect 0 "$drd" "$@" --json
    jq -e "$filter" out >/dev/null || wrong "drd $*: not $filter: $(cut -c 1-1500 out)"
}

expect 2 "$drd" record -- ./ledger
holds "any(.rows[]; .line == $(line_of TIDY))" why
holds ".history.rows[-2] | .change == \"- \\\"west\\\"\" and .frames[1].line == $(line_of TIDY)" why accounts
holds ".history.rows[-1] | .change == null and .frames[0].line == $(line_of READ)" why accounts
holds ".rows[0].line == $(line_of DELETE)" why "$(jq -r '.history.rows[-2].row' out)"
holds '[.history.rows[].change] == ["= 2", "is gone"]' why 'accounts["west"]'
holds '.history.rows | length == 1 and .[0].times > 100' why 'ledger#1@900' rounds
expect 0 "$drd" why title
grep -qF '= "tidy\x1b[2J"' out || wrong "a string is not shown as text: $(cat out)"
expect 128 "$drd" why h99
expect 5 "$drd" why nothing
expect 129 "$drd" why 'tidy l.nothing'
grep -q 'has no field nothing' err || wrong "$(cat err)"
expect 129 "$drd" why 'tidy l.limit + 1'

holds 'any(.own_fields.nodes[0].fields[]; .path == "accounts" and .value == "[\"east\":1]")' show 'ledger#1@900' --fields
expect 129 "$drd" show --fields
expect 129 "$drd" show 'ledger#1@900' accounts
expect 5 "$drd" show 'ledger#1@900' --fields nothing

expect 0 "$drd" probe --limit 2 '(*ledger).*'
grep -qF 'in (*ledger).remove' out || wrong "a wildcard does not name its function: $(cat out)"
holds ".frames[1].line == $(line_of TIDY) and (.frames | length) == 3" probe --callers 2 'remove name'
holds ".frames[1].line == $(line_of TIDY)" probe --callers 1 'after remove name'

# Neither the logger nor the deferred function is the start, and only the operand that decided is followed.
expect 2 "$drd" record -- ./ledger audit
holds "[.rows[].line] | .[0] == $(line_of AUDIT) and index($(line_of LIMIT)) and (index($(line_of FROZEN)) | not)" why
expect 2 "$drd" record -- ./ledger audit fault
holds ".rows[0].line == $(line_of FAULT)" why

# Each process of a node is an incarnation.
if [ -x "$1/tests/nodes/raftkv" ]; then
    "$drd" simulate -- sh "$here/../../cluster/raftkv/T15b.sh" "$1" </dev/null >out 2>err || true
    holds 'any(.history.rows[]; .heading == "restarted")' why n3 term
fi

# The probed nodes of one process have the fields that their steps show.
cp -r "$here/../../../docs/examples/raft" raft
(cd raft && go test -vet=off -c -o ../raft.test)
"$drd" simulate --seed 1 -- ./raft.test >out 2>err || true
step=$("$drd" log | awk '/commits/ { name = $1 } END { print name }')
terms_agree='[.cluster[].term] == [.own_fields.nodes[].fields[] | select(.path == "currentTerm").value | tonumber]'
holds "$terms_agree" show "$step" --fields

# A candidate reads the clock after it has raised its term, and before a probe sees that.
sampled=$("$drd" log | awk -F '[@.]' '/is candidate/ { event = $2 } END { print event }')
holds "$terms_agree" show "raft.test#1@$((sampled - 1))" --fields

# A later test has nodes of the same names, and they are meant unless an earlier test has failed.
half=$(($(echo "${step#*@}" | cut -d . -f 1) / 2))
for seed in $(seq 30); do
    ! "$drd" simulate --seed "$seed" -- ./raft.test -test.count 2 >out 2>err || break
done
holds "(.history.rows[0].hit.sequence > $half) and any(.notes[]; startswith(\"Several groups\"))" why n1 currentTerm
holds ".history.rows[0].hit.sequence < $half" why "n1@$half" currentTerm
leave
