#!/bin/sh
# A guess finds what generated Rafts apply. Each passes with all its applies counted, and is accused only with a bug.
# SEEDS chooses other programs, and BUGS the bugs of each.
# long: it builds its programs, and replays them for each case
# needs: go
generator=$(cd "$(dirname "$0")/../../nodes/probed" && pwd)/appliers.py
[ "$(uname -m)" = x86_64 ] && command -v go >/dev/null && command -v python3 >/dev/null || exit 77
. "$(dirname "$0")/../lib.sh"

# says BUG WANTED
says() {
    rm -f run.drd
    expect 0 "$drd" simulate -o run.drd -- ./node "$1"
    applies=$(cat out)
    "$drd" explain --json --no-passing --no-source run.drd >out 2>err || true
    got=$(jq -r '"\(.verdict.property): \([.cause.text // empty, .rule_breaks[].text][0])"' out)
    # shellcheck disable=SC2254
    case $got in $2) ;; *) wrong "seed $seed, $1: $got; wanted $2; $(head -n 1 node.go)" ;; esac
}

bug_at() {
    shift $(($1 % 5 + 1))
    echo "$1"
}

for seed in ${SEEDS:-0 1 2 3 4 5 6 7 8 9}; do
    python3 "$generator" "$seed" >node.go
    CGO_ENABLED=0 go build -ldflags='-s -w' -o node node.go
    says none 'null: null'
    snapshots=$(($(jq .checked.applies out) - applies)) # One is installed, loaded again, and may cover a no-op.
    [ "$snapshots" -ge 1 ] && [ "$snapshots" -le 3 ] ||
        wrong "seed $seed: $((applies + snapshots)) applies, not $applies; $(head -n 1 node.go)"

    for bug in ${BUGS:-$(bug_at "$seed" twice skip order early content)}; do
        case $bug in
        twice) says twice 'Applied in order: * applied index * again, *' ;;
        skip) says skip 'Applied in order: * skipping *' ;;
        order)
            says order 'Applied in order: * skipping *'
            grep -q 'out of order, after it had applied' out || wrong "seed $seed: the late entry is not reported"
            ;;
        early) says early 'null: * before any node had committed it*' ;;
        content)
            says content 'State Machine Safety: * applied a different command *'
            expect 0 "$drd" pack --redact -o "redacted-$seed.drd" run.drd
            "$drd" explain --no-passing "redacted-$seed.drd" >out 2>err || true
            grep -q 'applied a different command' out || wrong "seed $seed: a redacted run loses the commands"
            ;;
        esac
    done
    if grep -q "'applier', 'snapshots': 'flag'" node.go; then
        says overtaken 'null: * after a snapshot *'
    fi
done

# A release that saw no applies named this failure after its commit index.
echo 4:c1b7e5-T08 >known.txt
says lowered 'Applied in order: *'
"$drd" triage --known known.txt run.drd >out 2>err || true
grep -q '^KNOWN' out || wrong "the fingerprint without the applies is no alias"
says twice 'Applied in order: *'
"$drd" triage --known known.txt run.drd >out 2>err || true
grep -q '^NEW' out || wrong "a failure without a lowered commit index has that alias"

# The lines serve in a file that its user has checked, too.
expect 0 "$drd" probe --guess run.drd
sed '/^guessed$/d' out >own.probes
expect 1 "$drd" explain --no-passing --no-source --probes own.probes run.drd
grep -q 'applied index .* again' out || wrong "the checked file does not report the bug"
leave
