#!/bin/sh
# When drd explore is killed, its simulations end too. Shrinking and proving use the same workers.
#   explore_killed.sh BUILD SCRATCH
. "$(dirname "$0")/../lib.sh"
export DRD_STORE="$PWD/store"

# shellcheck disable=SC2317 # called by wait_for
has_simulation() {
    worker=$(pgrep -P "$search") && simulation=$(pgrep -P "$worker") && pgrep -P "$simulation"
}

# shellcheck disable=SC2317
has_ended() {
    ! ps -o stat= -p "$1" | grep -qv Z
}

"$drd" explore --jobs 1 -- sh -c 'while :; do sleep 0.0001; done' >out 2>err &
search=$!
wait_for has_simulation
{ kill -9 "$search" && wait "$search"; } 2>/dev/null || true
wait_for has_ended "$simulation"
has_ended "$simulation" || kill "$simulation"
wait_for has_ended "$worker"
