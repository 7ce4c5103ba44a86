# shellcheck shell=sh
# Three etcd members, numbers 1 to 3, for workloads. Sourced by those.
#   TLS=yes: between the members and to clients, with certificates that etcd makes
command -v etcd >/dev/null || skip "etcd is not installed"
command -v etcdctl >/dev/null || skip "etcdctl is not installed"
export ETCDCTL_API=3
scheme=http${TLS:+s}

peer() {
    echo "$scheme://127.0.0.1:$((PORT + $1))"
}

client_url() {
    echo "$scheme://127.0.0.1:$((PORT + 4 + $1))"
}

start() {
    node_start "n$1" etcd --name "n$1" --data-dir "$dir/n$1" --logger zap --log-outputs stderr ${TLS:+--auto-tls --peer-auto-tls} \
        --listen-peer-urls "$(peer "$1")" --initial-advertise-peer-urls "$(peer "$1")" \
        --listen-client-urls "$(client_url "$1")" --advertise-client-urls "$(client_url "$1")" \
        --initial-cluster "n1=$(peer 1),n2=$(peer 2),n3=$(peer 3)" --initial-cluster-state new --snapshot-count "${SNAPSHOT:-100}"
}

# It tidies up on SIGTERM and then ends by it.
stop() {
    read -r pid <"$dir/$1.pid"
    kill "$pid"
    ended=0
    wait "$pid" 2>/dev/null || ended=$?
    rm "$dir/$1.pid"
    [ "$ended" -eq 143 ] || fail "$1 ended with status $ended"
}

# ctl WORD...: etcdctl, to all members or to those with the numbers in $members.
ctl() {
    urls=
    for member in ${members:-1 2 3}; do urls=$urls${urls:+,}$(client_url "$member"); done
    etcdctl --endpoints "$urls" --command-timeout 5s --dial-timeout 2s ${TLS:+--insecure-skip-tls-verify --insecure-transport=false} "$@" 2>>"$dir/ctl.out"
}

# again COMMAND...: until it succeeds, for a minute at most.
again() {
    last=$(($(date +%s) + 60))
    until "$@"; do
        [ "$(date +%s)" -lt $last ] || fail "not within a minute: $*"
    done
}

# What a leader had taken when it was lost fails with it.
put() {
    again ctl put "$1" "$2" >/dev/null
}

has_leader() {
    ctl endpoint status >"$dir/status.out" && grep -q ' true, false, ' "$dir/status.out"
}

# Its number.
leader() {
    again has_leader
    url=$(sed -n 's/^\([^,]*\), .* true, false, .*/\1/p' "$dir/status.out" | head -n 1)
    echo $((${url##*:} - PORT - 4))
}

are_equal() {
    ctl endpoint hashkv >"$dir/hashes.out" && [ "$(sed 's/.*, //' "$dir/hashes.out" | sort -u | wc -l)" -eq 1 ]
}

# The same revision and contents everywhere.
equal() {
    again are_equal
}
