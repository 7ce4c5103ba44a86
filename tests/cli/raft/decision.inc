# shellcheck shell=sh disable=SC2154
# stops_at_decision RUN: the first screen promises the decision, and its command stops gdb in the line of the cause.
stops_at_decision() {
    "$drd" explain --json --no-passing "$1" >decision.json 2>err || true
    place=$(jq -r '.cause.frames[0] | "\(.file | sub(".*/"; "")):\(.line)"' decision.json)
    event=$(jq -r '.diagnostic.commands[] | select(.label == "stop at the decision") | .command' decision.json |
        sed 's/.* --until //; s/ --gdb$//')
    "$drd" replay "$1" --until "$event" --gdb --gdb-args -batch >stopped 2>err </dev/null || true
    grep -q "^#[0-9].* at .*$place\$" stopped || wrong "$1: gdb does not stop at $place: $(cat stopped)"
}
