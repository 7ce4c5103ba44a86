#!/bin/sh
# All commands share one outcome, and a pass or a cure claims only what DRD could see.
#   verdicts.sh BUILD SCRATCH
# long: it builds a small Raft many times, and verifies several changes
here=$(cd "$(dirname "$0")" && pwd)
[ "$(uname -m)" = x86_64 ] || exit 77
. "$here/../lib.sh"
export DRD_STORE="$scratch/.drd"
enter_project
mkdir .git

holds() { jq -e "$1" out >/dev/null || wrong "not $1"; }
build() { cc -w -o raft "$@" "$here/saboteur/raft.c"; }
simulate() { rm -f run.drd && "$drd" simulate --seed 1 -o run.drd -- "$@" >out 2>err || true; }
lines='-DLINE_FORMAT="%s\n"'
bug=-DBUG=STORES_WRONG_COMMAND

# ---- One outcome ----

# agrees OUTCOME STATUS OUTPUT: about a test that prints OUTPUT. STATUS is that of the gates.
agrees() {
    simulate printf "$3"
    expect "$2" "$drd" triage run.drd
    expect "$2" "$drd" record --runs 2 -- printf "$3"
    [ "$1" = passed ] || grep -q '2 of 2 runs unchecked' err || wrong "record counts no unchecked runs"
    expect "$([ "$1" = passed ] && echo 0 || echo 2)" "$drd" explain --exit-code --json run.drd
    holds ".outcome == \"$1\""
    "$drd" diff run.drd run.drd >out 2>err || true
    if [ "$1" = passed ]; then has '^A passed'; else has '^A is unchecked'; fi
}
agrees passed 0 'running 1 test\ntest result: ok. 1 passed\n'
agrees unchecked 125 'running 1 test\n'
agrees unchecked 0 '=== test session starts ===\n=== 1 skipped in 0.01s ===\n'

# ---- The record of checks ----

build "$lines"
simulate ./raft
expect 0 "$drd" explain --json run.drd
holds '.record.clusters[0] | (.nodes | length) == 3 and all(.nodes[].seen; .log == "lines" and .commits == "lines")'
holds '.record.clusters[0].not_applied | any(.rule == 24) and all(.rule != 4)'
lacks '"T24"'
expect 0 "$drd" triage run.drd
lacks 'DRD saw no'

build "$lines" -DPRINTS_COMMIT=0
simulate sh -c './raft; exit 1'
expect 2 "$drd" explain run.drd
says 'DRD saw no commits, so it did not check those.*let the nodes report'
"$drd" explain -v run.drd >out || true
says 'no commits, so no check of T07'

build "$lines" -DPRINTS_COMMANDS=0
expect 0 "$drd" catch -j 1 --runs 2 -- ./raft
says 'DRD saw no commands'

# ---- A cure ----

build "$lines" "$bug"
simulate ./raft
build "$lines"
expect 0 "$drd" verify -j 1 --save case.verify run.drd
grep -Eq '^needs +nodes=3 logs=3 .* commands' case.verify || wrong "the case lacks its needs"

# hides REASON FLAGS...: a build that keeps the bug.
hides() {
    reason=$1
    shift
    build "$bug" "$@"
    for subject in run.drd case.verify; do
        expect 2 "$drd" verify -j 1 --json "$subject"
        holds ".cases[0] | .doubt == \"not_seen\" and (.not_seen_reason | test(\"$reason\"))"
    done
}
hides 'no commands' "$lines" -DPRINTS_COMMANDS=0
hides 'no leader' "$lines" -DELECTS=0
hides 'no Raft node'
expect 2 "$drd" verify -j 1 run.drd
says 'NOT SEEN .* runs do not count: DRD saw no Raft node'

# Version 0.2.0 saved no needs.
grep -Ev '^(needs|release|situation)' case.verify >old.verify
expect 2 "$drd" verify -j 1 -n 2 old.verify
says 'NOT SEEN .* runs do not count: DRD saw no Raft node'
sed 's/^needs .*/needs nodes=many/' case.verify >bad.verify
refuse 129 '*bad.verify: line 4: needs: *' "$drd" verify -j 1 bad.verify

# ---- The project's own probe file ----

# With these names the guess finds no node, so it cannot stand in for the file.
build_private() { build -g "$bug" -Draft=box -Dterm=lap -Dvoted_for=pick "$@"; }
cat >drd.probes <<'END'
node n *box
    id         n.id
    term       n.lap
    role       n.role
    leader     LEADER
    log        n.log[:n.log_length], 1
    entry      i, e.lap, e.command
    commit     n.commit_index

at serve
    born r
END
build_private
simulate ./raft
mv run.drd failed.drd
expect 1 "$drd" triage failed.drd

for renamed in commit_index serve; do
    build_private "-D$renamed=other"
    for gate in catch explore; do
        expect 125 "$drd" "$gate" -j 1 --runs 2 -- ./raft
        cat out err | grep -q "$renamed" || wrong "$gate does not name $renamed"
    done
    simulate ./raft
    expect 125 "$drd" triage run.drd
    expect 2 "$drd" verify -j 1 failed.drd
    says "$renamed"
done

# The same file beside a program without such nodes is no mistake.
simulate true
expect 0 "$drd" triage run.drd

rm drd.probes
expect 1 "$drd" explain failed.drd
says "the run's copy of drd.probes"

# ---- The cache of triage ----

build -g "$bug" -Wl,--build-id
mkdir away
objcopy --only-keep-debug raft away/raft.debug
objcopy --strip-debug --add-gnu-debuglink=away/raft.debug raft
simulate ./raft
expect 0 "$drd" triage run.drd
says 'Raft was not fully checked'
mv away/raft.debug .
expect 1 "$drd" triage run.drd
leave
