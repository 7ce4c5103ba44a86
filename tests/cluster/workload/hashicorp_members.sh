# shellcheck shell=sh
# Three servers on hashicorp/raft (tests/nodes/hashicorp), numbers 1 to 3, for workloads. Sourced by those.
server=$nodes/hashicorp_kv
[ -x "$server" ] || skip "no hashicorp_kv in $nodes: it takes golang-go, golang-github-hashicorp-raft-dev and -raft-boltdb-dev"
ports=$((PORT + 1)),$((PORT + 2)),$((PORT + 3))

# start I [OPTION...]: with $options, too.
start() {
    number=$1
    shift
    # shellcheck disable=SC2086
    node_start "n$number" "$server" serve "n$number" "$dir/n$number" "n1=$((PORT + 1)),n2=$((PORT + 2)),n3=$((PORT + 3))" \
        ${options:-} "$@"
}

# ask WORD...: of whoever leads. only I WORD...: of n$I.
ask() {
    "$server" ask "$ports" "$@"
}

only() {
    port=$((PORT + $1))
    shift
    "$server" ask "$port" "$@" 2>>"$dir/ask.out"
}

# leads I; leader: sets $leader to the number of who leads, in the end.
leads() {
    [ "$(only "$1" role)" = Leader ]
}

leader() {
    last=$(($(date +%s) + 60))
    while [ "$(date +%s)" -lt $last ]; do
        for leader in ${1:-1 2 3}; do
            if leads "$leader"; then return 0; fi
        done
        sleep 0.02
    done
    fail "nobody leads"
}

# equal [I...]: all of these, or all, hold the same pairs within a minute.
equal() {
    last=$(($(date +%s) + 60))
    until are_equal "${@:-1 2 3}"; do
        [ "$(date +%s)" -lt $last ] || return 1
        sleep 0.02
    done
}

are_equal() {
    first=
    # shellcheck disable=SC2048
    for i in $*; do
        state=$(only "$i" dump) || return 1
        [ -z "$first" ] || [ "$first" = "$state" ] || return 1
        first=$state
    done
}
