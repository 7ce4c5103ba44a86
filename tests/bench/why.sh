#!/bin/sh
# Prints the answer of `drd why` for bugs of our C server. Each bug is compiled in: a switch would be a branch on its line.
#   why.sh [BUILD]     IDS: bugs of bugs.def, and stalls S1 to S3; FLAGS: of the compiler (default: -O2 -g)
#                      KEEP: a directory that keeps the sources, programs and runs
set -eu
. "$(dirname "$0")/lib.sh"
scenes=$bench/../cluster/raftkv
IDS=${IDS:-T02b T06a T09a T12a T13b T17a S1 S2 S3}

# Edits the sources in the current directory, and sets $functions to those that hold the bug.
inject() {
    planted=$1
    case $1 in
    S1) functions=commit_advance edit='s/if (log_term(n) == raft.term ||/if (log_term(n - 1) > raft.term ||/' ;;
    S2) functions=is_up_to_date edit='s/== term && m->last_log_index >= last/== term \&\& m->last_log_index > last/' ;;
    S3) functions=prev_matches edit='s/return m->prev_log_index <= raft_log.last/return m->prev_log_index < raft_log.last/' ;;
    *) edit='' functions=$(awk -v id="(MISTAKE|PLANTED)[(]$1" '
        /^[a-z].*\(/ { split($0, head, "("); n = split(head[1], word, /[ *]+/); name = word[n] }
        $0 ~ id { print name }' ./*.c | sort -u | paste -sd ' ') ;;
    esac
    [ -z "$edit" ] || planted=NONE
    sed -i "$edit" ./*.c
    sed -i "s/BUG_##id < BUG_NONE/BUG_##id == BUG_$planted/" bug.h
}

# A follower misses some entries and returns. All three nodes must then commit them.
stall_scene() {
    cat <<'END'
. "$SCENES/moves.sh"
election=300
cluster 3
sleep 2
crash 3
sleep 2
for n in 1 2 1 2; do ask $n PUT x A || true; done
start 3
sleep 10
for n in 1 2 3; do ask $n STAT && echo "$answer"; done | grep -o 'commit=[0-9]*' | sort -u >"$dir/commits"
[ "$(wc -l <"$dir/commits")" = 1 ] && ! grep -qx 'commit=[01]' "$dir/commits" || fail "timed out waiting for the commit"
END
}

for id in $IDS; do
    work=${KEEP:-$scratch}/c-$id
    mkdir -p "$work/tests/nodes"
    cd "$work"
    cp "$bench"/../nodes/raftkv/* .
    ln -sf "$drd" drd
    ln -sf "$build/tests/nodes/kv_client" tests/nodes/
    inject "$id"
    echo "$functions" >functions
    # shellcheck disable=SC2086
    cc ${FLAGS:--O2 -g} -D_GNU_SOURCE -DRAFTKV_CORRECT -I"$bench/../../include" -o tests/nodes/raftkv ./*.c -luv
    # A compiled bug does not report that it has acted.
    scene=$(sed 's/^acted .*/sleep 1/' "$scenes/$id.sh" 2>/dev/null || stall_scene)
    rm -f run.drd
    BUG=none SCENES=$scenes "$drd" simulate -o run.drd -- sh -c "$scene" "$scenes/$id.sh" "$work" >output 2>&1 || true
    "$drd" why run.drd >answer 2>&1 || true
    found=missed
    for name in $functions; do
        ! grep -qw "in $name" answer || found=shown
    done
    echo "== $id, bug in $functions: $found"
    cat answer
done
