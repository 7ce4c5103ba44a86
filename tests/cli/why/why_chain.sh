#!/bin/sh
# A test polls in vain, and drd why follows what held the value up to an edited line. The Raft has no usual names.
#   why_chain.sh BUILD SCRATCH
# long: it needs Go
# needs: go
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
[ -x "${drd%/*}/drd_machine" ] && command -v go >/dev/null || exit 77
export DRD_STORE="$scratch/store"
council=$here/../../nodes/council
mkdir .git
cp "$council"/* .

# shows EDIT ROLE: the edited line has a row with this role.
shows() {
    sed "$1" "$council/council.go" >council.go
    line=$(diff "$council/council.go" council.go | sed -n 's/^\([0-9]*\)c.*/\1/p')
    go test -vet=off -c -o council.test
    "$drd" simulate --seed 1 -- ./council.test >out 2>err && wrong "$1 does no harm"
    expect 0 "$drd" why --json
    jq -e "any(.rows[]; .line == $line and (.file | endswith(\"council.go\")) and (.role | test(\"$2\")))" out >/dev/null ||
        wrong "$1: $("$drd" why)"
}

# from a follower's field, over a message, to the leader's branch
shows 's/m.seasonAt(r.size) == m.season/m.seasonAt(r.size) != m.season/' turned_away
# A handler never ran, because no such message was sent.
shows 's/if m.mode == "chairing" {/if m.mode == "leading" {/' turned_away
jq -e 'any(.rows[].remark; . and endswith("toward digest"))' out >/dev/null || wrong "no row names the message"
# The sender made a wrong field.
shows 's/favour{m.pledge == from}/favour{m.pledge != from}/' .
jq -e 'any(.rows[].values[]; .name == "m.mode" and (.value | test("^\"[a-z]*ing\"$")))' out >/dev/null ||
    wrong "a string is not shown by its value"
# A panic starts at its operands, and nothing was held up.
shows 's/m.cursor\[from\] = r.size$/& + 1/' stored
jq -e 'all(.rows[]; .role != "turned_away")' out >/dev/null || wrong "a panic has obstacles"
leave
