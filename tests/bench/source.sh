#!/bin/sh
# SOURCE for the bugs of our C server that grant a vote, win an election or move the commit index. For each, it prints
# whether SOURCE is a write of that field, and whether it shows the function that holds the bug.
#   source.sh [BUILD]     IDS: these bugs; MARKS=no: without marks; FLAGS: of the compiler (default: -O2 -g)
set -eu
. "$(dirname "$0")/lib.sh"
sources=$bench/../nodes/raftkv
IDS=${IDS:-$(sed -n 's/^BUG(\(T0[124789].\|T12.\),.*/\1/p' "$sources/bugs.def")}

mkdir -p "$scratch/tests/nodes"
ln -s "$drd" "$scratch/drd"
ln -s "$build/tests/nodes/kv_client" "$scratch/tests/nodes/"
# shellcheck disable=SC2086
cc ${FLAGS:--O2 -g} -D_GNU_SOURCE -I"$bench/../../include" -o "$scratch/tests/nodes/raftkv" "$sources"/*.c -luv

for id in $IDS; do
    "$drd" simulate -o "$scratch/$id.drd" -- sh "$bench/../cluster/raftkv/$id.sh" "$scratch" >/dev/null 2>&1 || true
    "$drd" explain --json --no-passing "$scratch/$id.drd" >"$scratch/json" || true
    shown=$(jq -r '[.cause.frames[:4][]?.function] | join(" ")' "$scratch/json")
    place=$(jq -r '.cause.frames[0] | "\(.file // "none" | sub(".*/"; "")):\(.line // 0)"' "$scratch/json")
    line=$(sed -n "${place##*:}p" "$sources/${place%:*}" 2>/dev/null || true)
    case $line in *raft.voted_for\ =* | *raft.role\ =* | *raft.commit\ =*) kind=write ;; *) kind=other ;; esac
    mutated=$(awk -v id="MISTAKE($id," '/^[a-z].*\(/ { split($0, head, "("); n = split(head[1], word, /[ *]+/); name = word[n] }
        index($0, id) { print name }' "$sources"/*.c | sort -u)
    found=missed
    for name in $mutated; do
        case " $shown " in *" $name "*) found=shown ;; esac
    done
    echo "$id $(jq -r .cause.class "$scratch/json") $kind $found $place ($shown) bug in $(echo "$mutated" | paste -sd ' ')"
done | tee "$scratch/lines"
awk '{ writes += $3 == "write"; shown += $4 == "shown" }
    END { printf "%d causes: %d at the write, %d show the function with the bug\n", NR, writes, shown }' "$scratch/lines"
