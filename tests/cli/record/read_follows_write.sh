#!/bin/sh
# A read follows its write on every kind of channel, also if two processes write to it.
# needs: lockstep
lockstep=$1/tests/nodes/lockstep
. "$(dirname "$0")/../lib.sh"

# finds CLASSES COMMAND ARGUMENT...
finds() {
    wanted=$1 command=$2
    shift 2
    rm -f run.drd channel?
    expect 0 "$drd" "$command" -o run.drd -- "$lockstep" "$@"
    expect 0 "$drd" explain --json --no-source run.drd
    found=$(jq -r '[.verdict.status, (.cause, .rule_breaks[] | .class // empty)] | join(" ")' out)
    [ "$found" = "$wanted" ] || wrong "$command $*: $found"
}

for channel in pipe socketpair unix unix-datagram udp; do
    finds none simulate $channel
    finds none record $channel
done
finds none record fifo
finds "none T09" simulate pipe hasty
leave
