#!/bin/sh
# drd whatif and drd explain --prove on a Go program, simulated and recorded. In the simulator, a process with several threads
# records a send twice: "enter write" names the message, and the result follows.
#   whatif_go.sh BUILD SCRATCH
# long: it needs Go
# needs: go go_ballot
ballot=$(cd "$1" && pwd)/tests/nodes/ballot
. "$(dirname "$0")/../lib.sh"
[ -x "$ballot" ] || { echo "$ballot is not built: it needs Go, see tests/lib/packages.sh"; exit 1; }

cat >election.sh <<END
rm -f address
DRD_NODE=n3 "$ballot" voter address &
DRD_NODE=n1 "$ballot" candidate address 1
\${BETWEEN:-true}
DRD_NODE=n2 "$ballot" candidate address 2
kill \$!
END

# event RUN NODE PATTERN: the first such event in the log
event() {
    "$drd" log --all "$1" --node "$2" | awk -v pattern="$3" '$0 ~ pattern { print $1; exit }'
}

# whatif RUN VIOLATED OPTION...: two leaders are elected without the change. VIOLATED is 1 if that also happens with it.
whatif() {
    run=$1 violated=$2
    shift 2
    expect "$violated" "$drd" whatif "$run" "$@"
    grep -q '^UNCHANGED  1 of 1 failed' out && grep -q "^CHANGED    $violated of 1 failed" out &&
        ! grep -q 'was not applied' out || wrong "$run $*"
}

expect 0 "$drd" simulate -o simulated.drd -- sh election.sh
expect 0 "$drd" record -o recorded.drd -- sh election.sh
for run in simulated.drd recorded.drd; do
    request=$(event $run n2 'write.*"elect 2')
    whatif $run 0 --drop "$request"
    whatif $run 0 --delay "$request=9s"
    whatif $run 1 --delay "$request=50ms"
    whatif $run 0 --drop "$(event $run n3 'write.*"granted')" -o .
    expect 0 "$drd" replay changed-0.drd

    # A resumed run that hangs is ended after 120 s.
    expect 1 timeout 110 "$drd" explain --prove --times 1 --no-source --no-passing $run
    grep -q '^CAUSE *proved: n3 voted for n2' out || wrong "$run: not proved: $(grep -A9 '^RERUNS' out)"
done

# A dropped request of `drd fault` injects nothing.
expect 0 env BETWEEN="$drd fault cut n3" "$drd" simulate -o cut.drd -- sh election.sh
expect 1 "$drd" whatif cut.drd --drop "$(event cut.drd 'drd#1' '"cut n3')"
grep -q '^UNCHANGED  0 of 1 failed' out && grep -q '^CHANGED    1 of 1 failed' out || wrong "the fault was injected"
refuse 129 'drd: an event of the node drd cannot be changed*' "$drd" whatif --drop drd@0 cut.drd
leave
