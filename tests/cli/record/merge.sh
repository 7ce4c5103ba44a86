#!/bin/sh
# drd merge without namespaces: three libraft servers under a recorder each, one of them restarted.
#   merge.sh BUILD SCRATCH
# needs: gdb libraft kv_client libraft_kv
nodes=$(cd "$1" && pwd)/tests/nodes
PORT=$(sh -c '. "$(dirname "$0")/../../cluster/lib.sh" && echo $PORT' "$(dirname "$0")/../../cluster/lib.sh")
. "$(dirname "$0")/../lib.sh"
[ -x "$nodes/libraft_kv" ] || { echo "libraft_kv is not built"; exit 1; }
command -v jq >/dev/null || { echo "no jq: see tests/lib/packages.sh"; exit 77; }
export DRD_STORE="$scratch/store"
members=127.0.0.1:$((PORT + 1)),127.0.0.1:$((PORT + 2)),127.0.0.1:$((PORT + 3))

# start ID NODE RUN [OPTION]: the shell in front of the server forks, so that the streams hold process numbers.
# Only server 1 stands for election. With a short timeout, it would step down whenever a busy machine delays the others.
start() {
    DRD_NODE=$2 API_TOKEN=secret-of-$3 "$drd" record ${4:-} -o "$3.drd" -- sh -c 'x=$(echo); exec "$@"' - "$nodes/libraft_kv" \
        --id "$1" --dir "data$1" --members "$members" --client-port $((PORT + 4 + $1)) --election $(($1 > 1 ? 60000 : 2000)) 2>"$3.err" &
    eval "recorder$1=$!"
}
stop() { kill "$1" && wait "$1" || [ $? -eq 143 ]; }
await() { node=$1 && shift && "$nodes/kv_client" await $((PORT + 4 + node)) "$@" >/dev/null; }
is() { [ "$(jq -c "$1" out)" = "$2" ] || wrong "$1 is $(jq -c "$1" out), not $2"; }
says() { grep -q -- "$1" out || wrong "does not say '$1'"; }
recorder1= recorder2= recorder3=
trap 'kill $recorder1 $recorder2 $recorder3 2>/dev/null || true' EXIT

start 1 n1 a
start 2 server b --no-mask
start 3 server c
await 1 role=leader
await 2 leader=1
await 3 leader=1
"$drd" record -o client.drd -- "$nodes/kv_client" send $((PORT + 5)) PUT x A >/dev/null 2>&1
stop "$recorder3"
"$nodes/kv_client" send $((PORT + 5)) PUT x B >/dev/null
start 3 server d
await 3 applied=3
for recorder in $recorder1 $recorder2 $recorder3; do stop "$recorder"; done
trap - EXIT

# Equal node names stay apart, and a restart continues its node.
expect 0 "$drd" merge --json -o all.drd a.drd b.drd d.drd c.drd client.drd
is '[.hosts[] | .name + ":" + (.nodes | join(","))]' '["a:n1","b:server.b","c:server.c","c:server.c","client:"]'
is '[.translated, .ambiguous, (.hosts | map(.connections > 0) | all)]' '[0,0,true]'
is '.hosts | map((.monotonic_offset_ns | fabs) <= (.error_ns // 1e12) + 1e4) | all' true # it is one clock
expect 0 "$drd" sql all.drd "SELECT max(incarnation) || ' lives' FROM node WHERE node = 'server.c'"
says '2 lives'
expect 0 "$drd" sql all.drd "SELECT count(DISTINCT receiver) || ' followers' FROM message WHERE sender = 'n1' AND type = 'AppendEntries'
    AND received_time >= time"
says '2 followers'

# Every command reads it.
expect 0 "$drd" explain all.drd
says '^VERDICT'
expect 0 "$drd" blame all.drd 2
expect 1 "$drd" merge -o apart.drd c.drd d.drd # two lives of one node never spoke
for command in show log fsck 'triage --no-cache' 'report -o all.html' 'export --format chrome' 'diff all.drd' replay; do
    expect 0 "$drd" $command all.drd
done
expect 0 "$drd" sql --csv all.drd "SELECT max(event) FROM mark WHERE node = 'server.c' AND process > (SELECT first_process FROM host WHERE number = 4)"
API_TOKEN=secret-of-d stack_has all.drd "$(tail -n 1 out | tr -d '\r')" main
expect 0 "$drd" pack --redact -o redacted.drd all.drd
expect 0 "$drd" explain redacted.drd

# Secrets stay out of the file if they were masked, and out of the output in any case.
for node in n1 server.b server.c; do
    expect 0 "$drd" show --json "all.drd@$node@0"
    ! grep -q secret-of out || wrong "a secret of $node is shown"
    says API_TOKEN=MASK
done

# A host without a recording is an unrecorded peer.
expect 0 "$drd" merge one=a.drd two=b.drd
says '^two  *server '
says "with unrecorded peers, such as 127.0.0.1:$((PORT + 3))"
expect 2 "$drd" explain @
says 'the node with id "3" is not recorded'

# Hosts keep their programs, also different builds at one path, and without a build-id.
for host in old new; do
    echo "int puts(const char *); int main(void) { return puts(\"$host\") < 0; }" | cc -x c -Wl,--build-id=none -o program -
    DRD_NODE=$host "$drd" record -o $host.drd -- sh -c '"$PWD/program"; rm program' >/dev/null 2>&1
done
expect 0 "$drd" merge --force -o builds.drd old.drd new.drd
expect 0 "$drd" replay builds.drd
expect 0 "$drd" pack --no-symbols -o builds.pack.drd builds.drd
expect 0 "$drd" replay builds.pack.drd
rm new.drd

refuse 1 'drd: old.drd does not belong with the other runs: they share no TCP connection*apart; --force*' \
    "$drd" merge -o new.drd a.drd b.drd old.drd
refuse 128 'drd: a.drd and a.drd are the same recording' "$drd" merge -o new.drd a.drd a.drd
refuse 128 'drd: cannot merge all.drd: it is already merged*' "$drd" merge -o new.drd a.drd all.drd
refuse 128 'drd: cannot merge redacted.drd: it has no recorded bytes*' "$drd" merge -o new.drd a.drd redacted.drd
refuse 129 'drd merge: too few arguments*' "$drd" merge -o new.drd a.drd
[ -z "$(find . -name '*.part-*')" ] || wrong "an unfinished file is left"
leave
