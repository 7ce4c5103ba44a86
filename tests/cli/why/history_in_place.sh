#!/bin/sh
# A field's history has the changes of bytes in place, and states no value that the field did not have.
#   history_in_place.sh BUILD SCRATCH
# long: it needs Go
# needs: cxx go
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
[ -x "${drd%/*}/drd_machine" ] && command -v go >/dev/null || exit 77
export DRD_STORE="$scratch/store"
mkdir .git
cp "$here"/../explain/source/buffers.* .

# holds FIELD FILTER: `changes` has the values without their quotes.
holds() {
    expect 0 "$drd" why --all --json "show $1"
    jq -e 'def changes: [.history.rows[].change | values | gsub("= |\""; "")]; '"$2" out >/dev/null ||
        wrong "$1: not $2: $(jq -c '[.history.rows[].change], .history.value, .notes' out)"
}
admits_gap='.history.value == null and any(.notes[]; contains("lacks a later change"))'

go build -o buffers buffers.go
expect 0 "$drd" record -- ./buffers
holds b.reused 'changes[-2:] == ["old", "new"] and .history.value == "\"new\"" and all(.notes[]; contains("lack") | not)'
holds b.grown 'changes == ["a", "aa", "aaa"]'
holds b.numbers 'changes == ["[1]", "[1 2]", "[1 2 3]"]'
holds b.long "$admits_gap"

c++ -g -o native buffers.cc
expect 0 "$drd" record -- ./native
holds 'b->printed' 'changes[-2:] == ["cat", "rat"] and .history.rows[-1].frames[0].function == "show"'
holds 'b->name' 'changes[-3:] == ["one", "two", "three"]'
holds 'b->mapped->word' "$admits_gap"
holds 'b->unread' '.history.has_reads and .history.rows[-1].change == "= 7"'
leave
