#!/bin/sh
# The faults of the network apply to Unix streams between two nodes, and to no others, when recording and when simulating.
# long: a dozen runs with four nodes each
# needs: cut_stream
node=$1/tests/nodes/cut_stream
. "$(dirname "$0")/../lib.sh"

# The nodes b and c connect to a, and so does a client without a name. Each answer is one word: see the node.
cat >scene.sh <<'END'
set -e
drd=$1 node=$2 address=$3
shift 3
cd "$(mktemp -d -p .)"
await() { until [ -e "$1" ]; do sleep 0.01; done; }
ask() { echo "$2" >order && mv order "$1.order" && await "$1.answer" && printf '%s ' "$(cat "$1.answer")" && rm "$1.answer"; }
DRD_NODE=a "$node" a "$address" &
DRD_NODE=b "$node" b "$address" &
DRD_NODE=c "$node" c "$address" &
"$node" client "$address" &
{ ask a listen; for name in b c client; do ask $name connect; ask a accept; done; } >/dev/null
for step in "$@"; do
    case $step in
    *:*) ask "${step%:*}" "${step#*:}" ;;
    *) "$drd" fault $step ;;
    esac
done
for name in a b c client; do echo exit >order && mv order $name.order; done
wait
END

# scene COMMAND ANSWERS STEP...
scene() {
    command=$1 answers=$2
    shift 2
    expect 0 "$drd" $command -o run.drd -- sh scene.sh "$drd" "$node" "$address" "$@"
    [ "$(cat out)" = "$answers " ] || wrong "$command, $address, $*: wanted $answers"
}

for address in "@drd-cut-$$" socket; do
    for how in simulate record; do
        scene $how 'closed closed refused ok ok 2 ok ok ok 1' 'cut a b' b:send b:read b:connect c:send client:send a:read \
            heal b:connect a:accept b:send a:read
        expect 0 "$drd" replay run.drd
    done
done

# A simulation that resumes a recording finds the stream cut too.
scene record 'ok closed' 'cut a b' c:send b:send
event=$("$drd" log --all --node c --kind sendto run.drd | awk '{ print $1; exit }')
mkdir resumed
expect 0 "$drd" whatif --drop "$event" -o resumed run.drd
expect 0 "$drd" log resumed/changed-0.drd
has '\| closed'

scene record 'closed ok 1' 'cut-one-way b a' b:send client:send a:read
scene record 'closed closed ok 1' 'cut a' b:send c:send client:send a:read
scene simulate 'closed closed ok 1' 'cut a' b:send c:send client:send a:read
scene simulate 'ok ok 1 ok 1 1' 'cut-one-way b a' b:send c:send a:read a:send b:read heal a:read
scene simulate 'closed ok 1' 'reset a b' b:read c:send a:read
leave
