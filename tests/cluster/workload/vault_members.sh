# shellcheck shell=sh
# Three Vault servers with integrated storage, numbers 1 to 3, for workloads. Sourced by those. They speak TLS with each other, always:
# what DRD sees of their Raft is on their disks.
command -v vault >/dev/null || skip "vault is not installed"
command -v curl >/dev/null || skip "curl is not installed"

http() {
    echo "http://127.0.0.1:$((PORT + $1))/v1"
}

# A server that was started again is sealed: load() of installed.sh tries until a majority is not.
start() {
    join=
    [ "$1" = 1 ] || join="retry_join { leader_api_addr = \"http://127.0.0.1:$((PORT + 1))\" }"
    mkdir -p "$dir/n$1"
    cat >"$dir/n$1.hcl" <<END
disable_mlock = true
api_addr = "http://127.0.0.1:$((PORT + $1))"
cluster_addr = "https://127.0.0.1:$((PORT + 4 + $1))"
listener "tcp" {
  address = "127.0.0.1:$((PORT + $1))"
  cluster_address = "127.0.0.1:$((PORT + 4 + $1))"
  tls_disable = true
}
storage "raft" {
  path = "$dir/n$1"
  node_id = "n$1"
  performance_multiplier = 1
  snapshot_threshold = 64
  trailing_logs = 16
  ${storage:-}
  $join
}
END
    node_start "n$1" vault server -config="$dir/n$1.hcl"
}

stop() {
    node_kill "n$1"
}

# ask I METHOD PATH [BODY]
ask() {
    curl -s -f -m 30 -X "$2" -H "X-Vault-Token: $(cat "$dir/token" 2>/dev/null)" ${4:+-d "$4"} "$(http "$1")/$3"
}

# The first server makes the cluster; all are opened with its key.
initialize() {
    ask 1 PUT sys/init '{"secret_shares": 1, "secret_threshold": 1}' >"$dir/keys" || return 1
    sed 's/.*"root_token": *"\([^"]*\)".*/\1/' "$dir/keys" >"$dir/token"
}

unseal() {
    [ -s "$dir/token" ] || initialize || return 1
    key=$(sed 's/.*"keys_base64": *\["\([^"]*\)".*/\1/' "$dir/keys")
    for i in 1 2 3; do
        if ask $i GET sys/seal-status | grep -q '"sealed": *true'; then ask $i PUT sys/unseal "{\"key\": \"$key\"}" >/dev/null || true; fi
    done
}

leader() {
    unseal || return 1
    for i in 1 2 3; do
        if ask $i GET sys/leader | grep -q '"is_self": *true'; then echo $i; return; fi
    done
    return 1
}

# Whoever joins votes some ten seconds later: a leader that is killed before that takes the cluster with it.
begin_writing() {
    voters=$(ask "$number" GET sys/storage/raft/configuration | grep -o '"voter": *true' | wc -l)
    [ "$voters" -eq 3 ] && ask "$number" POST sys/mounts/kv '{"type": "kv"}' >/dev/null && : >"$dir/mounted"
}

put() {
    number=$(leader) || return 1
    [ -e "$dir/mounted" ] || begin_writing || return 1
    ask "$number" POST "kv/$1" "{\"value\": \"$2\"}" >/dev/null
}

# What they hold is encrypted: all have applied as much.
are_equal() {
    first=
    for i in 1 2 3; do
        state=$(ask $i GET sys/leader | sed 's/.*"raft_applied_index": *\([0-9]*\).*/\1/') || return 1
        [ -z "$first" ] || [ "$first" = "$state" ] || return 1
        first=$state
    done
}
