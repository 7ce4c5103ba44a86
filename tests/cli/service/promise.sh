#!/bin/sh
# A broken promise is the failure, a failed set-up is not judged, and a node that stops for a good reason has not crashed.
#   promise.sh BUILD SCRATCH
# long: it makes a run for each of many cases
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
export DRD_STORE="$scratch/store" DRD_PAGER='' DEBUGINFOD_URLS='' PATH="$1:$PATH"

# simulate NAME SCRIPT [PLAN]
simulate() {
    printf '%b' "${3-}" >plan
    "$drd" simulate --seed "${seed-1}" --plan plan -o "$1.drd" -- sh -c "$2" >out 2>err || true
    [ -f "$1.drd" ] || wrong "$1: no run"
}

# explain STATUS NAME: leaves the first screen in `screen`, and its words on one line in `words`.
explain() {
    run=$2
    expect "$1" "$drd" explain "$run.drd"
    sed -E '/^[A-Z]{4,}( [A-Z]+)? /,$d' out | sed '$d' >screen
    tr -s ' \n' '  ' <screen >words
    awk '/^[^ ]/ { is_hint = /^POSSIBLE/ } is_hint' out | tr -s ' \n' '  ' >hints
    [ "$(wc -l <screen)" -le 22 ] && [ "$(wc -L <screen)" -le 80 ] || wrong "$run: the first screen does not fit"
}

shows() {
    for pattern; do
        grep -q -e "$pattern" words || wrong "$run: the first screen lacks '$pattern'"
    done
}

# These hints have no link to the promise, so only a section has them.
hints() {
    for pattern; do
        grep -q -e "$pattern" hints || wrong "$run: POSSIBLE lacks '$pattern'"
    done
    ! grep -q '^possible:' screen || wrong "$run: a hint is on the first screen"
}

lacks() {
    ! grep -q -e "$1" words hints || wrong "$run: the first screen or a hint has '$1'"
}

# member NAME KEY: of the run in the JSON of drd triage
member() {
    "$drd" triage --json "$1.drd" | python3 -c 'import json, sys; print(json.load(sys.stdin)["runs"][0][sys.argv[1]])' "$2"
}

is_kind() {
    [ "$(member "$1" kind)" = "$2" ] || wrong "$1 is '$(member "$1" kind)', not '$2'"
}

# ---- the promise is the headline, although the command passed and printed more ----
expect 1 "$drd" record --keep failure -o recorded.drd -- sh -c \
    'echo DRD ready; echo "DRD broken watch node=n2: a watch missed the delete of k3"; echo "error: noise" >&2'
explain 1 recorded
shows '^error: a watch missed the delete of k3 ' '"watch" broken on n2'
lacks noise
is_kind recorded check
expect 1 "$drd" explain --bisect recorded.drd
expect 0 "$drd" report -o page.html recorded.drd
grep -q '<title>.*a watch missed the delete' page.html || wrong "the report has another title"

# ---- one promise has one fingerprint ----
simulate same 'echo DRD ready; echo "DRD broken watch node=n1: a watch missed the put of k7"; exit 3'
simulate other 'echo DRD ready; echo "DRD broken read node=n2: a watch missed the delete of k3"'
[ "$(member same fingerprint)" = "$(member recorded fingerprint)" ] || wrong "one promise has two fingerprints"
[ "$(member other fingerprint)" != "$(member recorded fingerprint)" ] || wrong "two promises have one fingerprint"

# ---- drd verify tells a promise from another one ----
echo 'echo DRD ready; echo "DRD broken watch: an event is missing"' >checker.sh
simulate before 'sh checker.sh'
echo 'echo DRD ready; echo "DRD broken read: a read is stale"' >checker.sh
"$drd" verify --jobs 1 before.drd >out 2>err || true
grep -q 'in another way' out || wrong "drd verify takes two promises for one"

# ---- a setting documents a loss only after a power failure ----
lost='DRD_NODE=n1 sleep 9 & echo DRD ready; sleep 2; echo "DRD broken kept setting=sync=2m: a message is lost"'
simulate power "$lost" 'at 1s crash n1\n'
explain 1 power
shows 'setting sync=2m documents this loss'
simulate killed "$lost" 'at 1s kill n1\n'
explain 1 killed
hints 'n1 was killed'
lacks 'documents this loss\|needs no'
[ "$(member power fingerprint)" != "$(member killed fingerprint)" ] || wrong "a documented loss hides another loss"

# ---- a checker that outlives the command sees DRD stop the servers ----
simulate late '(trap "echo DRD broken alive: n1 is gone" TERM; sleep 9 & wait) & echo DRD ready; sleep 1'
is_kind late healthy

# ---- a failed set-up ----
simulate silent 'sleep 1' 'workload\n'
explain 2 silent
shows 'not judged: the workload never printed "DRD ready"'
simulate unchecked 'DRD_NODE=n1 sh -c "echo error: unknown flag --fast >&2; exit 2"; echo "DRD unchecked: no cluster"; exit 1'
explain 2 unchecked
shows '^warning: not judged: n1 exited with status 2: .*unknown flag --fast' 'no cluster'
is_kind unchecked broken
expect 2 "$drd" explain --exit-code unchecked.drd
expect 125 "$drd" triage unchecked.drd
simulate crash 'DRD_NODE=n1 sh -c "kill -SEGV \$\$"; echo "DRD unchecked: no cluster"'
is_kind crash crash

# ---- a node's panic counts although the workload passed; an error at the final SIGTERM does not ----
cat >panic.sh <<'END'
printf 'panic: index 3 is out of range\n\ngoroutine 1 [running]:\nmain.apply()\n\t/src/kv/main.go:7 +0x1d\n' >&2
exit 2
END
simulate panic 'DRD_NODE=n1 sh panic.sh & echo DRD ready; sleep 1'
is_kind panic crash
simulate stopped 'DRD_NODE=n1 sh -c "trap \"exit 1\" TERM; sleep 9 & wait" & echo DRD ready; sleep 1'
is_kind stopped healthy
simulate stopped_panic 'DRD_NODE=n1 sh -c "trap \". ./panic.sh\" TERM; sleep 9 & wait" & echo DRD ready; sleep 1'
is_kind stopped_panic crash

# ---- a node may refuse to start on a damaged file, but another node has no such excuse ----
cat >node.sh <<'END'
[ -f "$DRD_NODE.log" ] || { echo good >"$DRD_NODE.log"; sync "$DRD_NODE.log" .; }
[ "$(cat "$DRD_NODE.log")" = good ] || . ./panic.sh
sleep 9
END
damage='at 1s kill n1\nat 1100ms damage n1 flip\nat 1200ms restart n1\n'
simulate refused 'DRD_NODE=n1 sh node.sh & echo DRD ready; sleep 3' "$damage"
is_kind refused healthy
simulate unharmed 'DRD_NODE=n1 sh node.sh & echo DRD ready; sleep 3; DRD_NODE=n2 sh panic.sh; true' "$damage"
is_kind unharmed crash
simulate damaged 'DRD_NODE=n1 sh node.sh & echo DRD ready; sleep 3; echo "DRD broken kept node=n1: a key is gone"' "$damage"
explain 1 damaged
hints 'a fault flipped a bit in n1.s [^ ]*n1.log at 1.1 s'
shows 'n1 stopped after a fault had damaged its files, which is no crash'
lacks 'crashed\|killed'

# ---- of several damaged files, the one that the promise names comes first ----
groups='mkdir -p group-a group-b; for f in group-a/log group-b/log; do echo good >$f; sync $f; done; sync group-? .; sleep 9'
both="at 1s kill n1\nat 1100ms damage n1 flip 1 $PWD/group-a/log 0\nat 1300ms damage n1 flip 1 $PWD/group-b/log 0\n"
for group in group-a group-b; do
    simulate "$group" "DRD_NODE=n1 sh -c '$groups' & echo DRD ready; sleep 3; echo 'DRD broken kept node=n1: $group is behind'" "$both"
    explain 1 "$group"
    hints "POSSIBLE a fault flipped a bit in n1.s [^ ]*$group/log"
done

# ---- a complaint that a node repeats at each start is not about a later damage ----
cat >repeats.sh <<'END'
[ -d group-c ] || { mkdir group-c; echo good | tee group-c/old >group-c/new; sync group-c/* group-c .; }
[ "$(cat group-c/old)" = good ] || echo "ERROR: group-c is corrupt" >&2
sleep 9
END
simulate repeats 'DRD_NODE=n1 sh repeats.sh & echo DRD ready; sleep 3; echo "DRD broken kept node=n1: a key is gone"' \
    "at 1s kill n1\nat 1100ms damage n1 flip 1 $PWD/group-c/old 0\nat 1200ms restart n1
at 2s kill n1\nat 2100ms damage n1 flip 1 $PWD/group-c/new 0\nat 2200ms restart n1\n"
explain 1 repeats
hints 'group-c/old at 1.1 s; n1 then logged' 'group-c/new at 2.1 s'
lacks 'group-c/new at 2.1 s; n1 then logged'

# ---- the memory limit is a crash of the node, also during the set-up ----
grows='[ -f log ] || { echo good >log; sync log .; sleep 9; }; x=0123456789; while :; do x=$x$x; done'
simulate memory "DRD_NODE=n1 sh -c '$grows' & sleep 5" "workload\nmemory 32M\n$damage"
explain 2 memory
shows '^error: n1 allocated [.0-9]* MiB, and reached the memory limit of 32.0 MiB'
grep -q 'of n1 is damaged (one bit flipped)' out || wrong "EVENTS lacks the fault"
is_kind memory crash

# ---- what came before the promise is only possible, until reruns prove it ----
simulate acted 'echo DRD ready; echo DRD action compact node=n1; sleep 1; echo "DRD broken watch: an event is missing"'
explain 1 acted
shows 'seen: the failure needs no injected fault'
hints 'the last action: compact on n1 (1 s earlier)'
two='DRD_NODE=n1 sleep 9 & DRD_NODE=n2 sleep 9 & echo DRD ready; sleep 3; echo "DRD broken read node=n1: a read is stale"'
simulate faults "$two" 'at 1s kill n1\nat 2s crash n2\n'
explain 1 faults
hints 'n1 was killed at 1.00* s'
shows 'drd shrink faults.drd'
lacks 'n2\|seen:\|proved:'
simulate many 'DRD_NODE=n2 sleep 9 & DRD_NODE=n1 sleep 2 & echo DRD ready; wait $! || echo "DRD broken alive: a node died"' \
    'at 500ms kill n2\nat 1s kill n1\n'
expect 0 "$drd" shrink --jobs 1 -o reduced.drd many.drd
explain 1 reduced
shows 'seen: it did not recur in [0-9]* reruns without this fault: n1 was killed'
lacks 'proved:\|n2 was\|drd shrink'
simulate during 'DRD_NODE=n1 sleep 9 & echo DRD ready; echo DRD action update; sleep 2; echo DRD done update; sleep 20
    echo "DRD broken kept node=n1: a stream is gone"' 'at 1s kill n1\n'
explain 1 during
hints 'n1 was killed at [.0-9]* s, during the action update'
lacks 'last action'
simulate crashed 'DRD_NODE=n1 sh panic.sh; echo DRD ready; sleep 1; echo "DRD broken alive node=n1: n1 is down"'
explain 1 crashed
shows '^error: n1 is down' 'n1 exited with status 2: .*index 3 is out of range'
refuse='DRD_NODE=n1 sh -c "echo error: cannot read the log >&2; exit 1"; echo DRD ready'
down='sleep 1; echo "DRD broken alive node=n1: n1 is down"'
simulate exited "$refuse; $down"
explain 1 exited
shows 'n1 exited with status 1: cannot read the log'
simulate returned "$refuse; DRD_NODE=n1 sleep 9 & $down"
explain 1 returned
lacks 'exited'
once='for n in 1 2 3; do DRD_NODE=n$n sh -c "mkdir d$n || . ./panic.sh; sleep 9" & done
    echo DRD ready; sleep 5; echo DRD broken recovers: writes fail'
simulate majority "$once" 'at 1s kill n1 n2\nat 2s restart n1 n2\nat 4s pause n3\n'
explain 1 majority
shows '^error: n1 and n2 exit with the same error: .*index 3'
lacks 'possible'
simulate minority "$once" 'at 1s kill n1\nat 2s restart n1\n'
explain 1 minority
shows '^error: writes fail' 'n1 exited with status 2: .*index 3'

# ---- a lost value: a power failure is documented, a deletion is not ----
writer='DRD_NODE=n1 sh -c "echo value-000001. >log; sleep 1; \$THEN; sleep 9" & echo DRD ready; sleep 3
    echo "DRD broken kept data=value-000001. age=2.5 setting=sync=2m: a value is lost"'
for seed in 2 3 4 5 6 7 8 9; do # A power failure may keep what was not synced.
    rm -f unsynced.drd
    simulate unsynced "export THEN=:; $writer" 'at 2s crash n1\n'
    explain 1 unsynced
    grep -q 'is still in' words || break
done
shows 'documents this loss' 'seen: .*a power failure .* n1.s .*log' 'stop at the loss'
simulate deleted "export THEN='rm log'; DRD_NODE=n2 sleep 9 & $writer" 'at 2s crash n2\n'
explain 1 deleted
shows 'seen: .*deleted [^ ]*log'
lacks 'documents this loss'
leave
